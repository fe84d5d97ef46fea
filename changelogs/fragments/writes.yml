---
minor_changes:
  - ssod - keeps a configuration that it has written in its cache, so the first read and the next write are faster.
  - ssod - keeps up to three more connections to PostgreSQL while it writes, instead of opening new ones all the time.
  - lookups - take less time in each task, if Python may write bytecode into the collection's folder.
bugfixes:
  - ssod - a redemption no longer deletes all used tickets at once, which could lock SQLite for seconds.
  - snapshots - a large store no longer leaves a change unsaved for more than five minutes, while a snapshot takes less than 90 s.
  - ssod - a write no longer reports success if somebody has cancelled its wait for a synchronous replica.
  - ssod - a connection that PostgreSQL refuses for its limit no longer makes the server close its other connections.
  - ssod - after a write that changes nothing, the same server no longer answers with an older version from its cache.
  - ssod - adopting rights or a rotation right after a large import no longer times out, or delays the master's heartbeat.
