"""The code that the scenarios' tests share. It runs on the control node; the programs in ../on_host run on the hosts."""
