---
name: Run scripts/test
description: Prepares an Ubuntu runner, runs scripts/test as root, and uploads the reports.

inputs:
  name:
    description: A name for the uploaded reports.
    required: true
  arguments:
    description: The arguments of scripts/test.
    default: ""

runs:
  using: composite
  steps:
    - uses: actions/setup-python@v7
      with: {python-version-file: .python-version}

    - name: Prepare the runner
      shell: bash
      run: |
        # mmdebstrap needs the keys of Debian 13, and Ubuntu's package is older than they are.
        keyring=/usr/share/keyrings/debian-archive-keyring.gpg
        sudo apt-get update -q
        sudo apt-get install -q -y debian-archive-keyring
        docker run --rm debian:13 cat "$keyring" | sudo tee "$keyring" >/dev/null
        # Docker may drop forwarded packets. scripts/testhosts adds its own rules only for IPv4.
        sudo ip6tables -P FORWARD ACCEPT
        # Root uses the runner's clone, and some tests run programs in it as other users.
        sudo git config --system --add safe.directory '*'
        chmod o+x "$HOME"

    - name: Run the tests
      shell: bash
      env:
        ARGUMENTS: ${{ inputs.arguments }}
      run: |
        read -ra words <<<"$ARGUMENTS"
        sudo env "PATH=$PATH" HOLDFAST_SKIPS=fail scripts/test "${words[@]}"

    - name: Let the runner read the reports
      if: always()
      shell: bash
      run: sudo mkdir -p reports && sudo chown -R "$USER" reports

    - uses: actions/upload-artifact@v7
      if: always()
      with:
        name: reports-${{ inputs.name }}
        path: reports/
        retention-days: 14
        overwrite: true
