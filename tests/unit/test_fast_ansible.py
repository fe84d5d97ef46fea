# Copyright: (c) 2026, Holdfast maintainers
# GNU General Public License v3.0+ (see https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Most tests run Ansible with the changes in molecule/shared/fast_ansible. A playbook must do the same with and without them."""

from __future__ import annotations

import os
import pathlib
import subprocess
import sys

FAST = pathlib.Path(__file__).resolve().parents[2] / "molecule" / "shared" / "fast_ansible"
# Each host has other values, so the output shows if one host gets a value that was calculated for another.
PLAY = """
- hosts: all
  gather_facts: false
  vars: {letters: "{{ inventory_hostname | list }}", fixed: [1, 2.5, text]}
  tasks:
    - ansible.builtin.set_fact: {own: "{{ fixed + [inventory_hostname | holdfast.sso.as_list] }}"}
    - ansible.builtin.include_tasks: included.yml
      vars: {given: "{{ item | upper }}"}
      loop: "{{ letters }}"
    - no_log: "{{ inventory_hostname == 'ab' }}"
      ignore_errors: "{{ inventory_hostname == 'ab' }}"
      environment: {WORD: "{{ inventory_hostname }}"}
      block:
        - ansible.builtin.assert: {that: "own | length == 3", fail_msg: "{{ own }}"}
        - ansible.builtin.command: printenv WORD
          register: word
      rescue:
        - ansible.builtin.debug: {var: ansible_failed_result.msg}
    - ansible.builtin.command: echo {{ inventory_hostname }}
      when: inventory_hostname == 'cd'
      register: sometimes
      failed_when: sometimes.stdout != 'cd'
    - ansible.builtin.debug: {msg: "{{ [word.stdout | default('none'), sometimes.skip_reason | default('ran'), fixed] }}"}
    - ansible.builtin.command: "true"
      when: inventory_hostname == 'ab' or is_undefined
    - ansible.builtin.fail: {msg: "{{ inventory_hostname }} ends here"}
"""
INCLUDED = '- ansible.builtin.debug: {msg: "{{ inventory_hostname }} {{ given }}"}\n'
# The shell of this lookup is a child of the process that runs the task.
PROCESSES = """
- hosts: all
  gather_facts: false
  tasks:
    - ansible.builtin.debug: {msg: "process {{ lookup('ansible.builtin.pipe', 'echo $PPID') }}"}
"""


def run(directory: pathlib.Path, play: str, *, fast: bool) -> subprocess.CompletedProcess[str]:
    (directory / "play.yml").write_text(play, encoding="utf-8")
    (directory / "included.yml").write_text(INCLUDED, encoding="utf-8")
    command = [sys.executable, "-m", "ansible", "playbook", "--forks", "1", "-i", "ab,cd", "-c", "local", "play.yml"]
    command += ["-e", f"ansible_python_interpreter={sys.executable}"]
    environment = os.environ | {"PYTHONPATH": str(FAST) if fast else ""}
    return subprocess.run(command, cwd=directory, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)


def test_a_playbook_has_the_same_result(tmp_path: pathlib.Path) -> None:
    plain, fast = run(tmp_path, PLAY, fast=False), run(tmp_path, PLAY, fast=True)
    assert "ab ends here" in plain.stdout
    assert (fast.returncode, fast.stdout, fast.stderr) == (plain.returncode, plain.stdout, plain.stderr)


def test_tasks_that_reach_no_host_share_one_process(tmp_path: pathlib.Path) -> None:
    def processes(*, fast: bool) -> int:
        return len({line for line in run(tmp_path, PROCESSES, fast=fast).stdout.splitlines() if "process " in line})

    assert (processes(fast=False), processes(fast=True)) == (2, 1)
