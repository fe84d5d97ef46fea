---
minor_changes:
  - The collection contains the example inventories and the samples.
bugfixes:
  - docs - install the collection from a clone, with C(git+file://). The pages named a repository that does not belong to this project.
