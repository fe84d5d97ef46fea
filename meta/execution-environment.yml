---
# ansible-builder reads this for every image that contains the collection. samples/execution-environment.yml defines such an image.
version: 1
dependencies:
  python: meta/ee-requirements.txt
  system: meta/ee-bindep.txt
