name: ci-step
description: Runs one step of .ci/run on a runner of GitHub, with all that its tests need. For this repository's own workflows.

inputs:
  step:
    description: The name of the step.
    required: true

runs:
  using: composite
  steps:
    - uses: actions/setup-node@v7
      with:
        node-version: 26
    - uses: actions/setup-python@v6
      with:
        python-version: '3.15'
    - uses: actions/setup-go@v6
      with:
        go-version: '1.27'
        cache: false
    - uses: actions/setup-java@v5
      with:
        distribution: temurin
        java-version: 25
    # Jaeger, Compose and Kubernetes come from conda-forge.
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - name: allow user namespaces, and trust Debian's archive for the base image
      shell: bash
      run: |
        bash .github/actions/gate/allow-namespaces.sh
        sudo apt-get update
        sudo apt-get install -y debian-archive-keyring
    # Containers, simulated disks and Kubernetes need root. The variables are passed by name, because sudo replaces the PATH, and
    # sudo-rs ignores a bare --preserve-env.
    - name: run the step
      shell: bash
      env:
        STEP: ${{ inputs.step }}
      run: sudo env "PATH=$PATH" "NIGHTLY=${NIGHTLY:-}" bash .ci/run "$STEP"
