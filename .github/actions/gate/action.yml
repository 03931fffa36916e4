name: Windtunnel gate
description: >-
  Measures a pull request beside the branch that it goes into. In a workflow that starts on workflow_run,
  it comments the result instead. docs/guides/gate.md has both workflows.

inputs:
  arguments:
    description: Further arguments of the gate, quoted as in a shell. Never put text of a pull request here.
    default: ''
  base:
    description: What to compare with. GitHub checks out a pull request merged into its branch, so HEAD^1 is that branch.
    default: HEAD^1
  name:
    description: Tells the jobs of one workflow apart. Their results share one comment.
    default: benchmarks
  install:
    description: Whether to install the project's packages, with npm, pnpm or yarn as its lock file says.
    default: 'true'
  working-directory:
    description: The folder of the project.
    default: .

outputs:
  exit-code:
    description: 0 nothing is slower, 94 slower, 95 wrong answers, 96 undecided, 1 not measured.
    value: ${{ steps.measure.outputs.exit-code }}

runs:
  using: composite
  steps:
    - name: allow the sandbox
      if: github.event_name != 'workflow_run' && runner.os == 'Linux'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/allow-namespaces.sh"

    # These steps run the code of the pull request. None of them gets a token.
    - name: install the packages
      if: github.event_name != 'workflow_run' && inputs.install == 'true'
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      run: bash "$GITHUB_ACTION_PATH/install.sh"
    - name: measure both
      id: measure
      if: ${{ !cancelled() && github.event_name != 'workflow_run' }}
      shell: bash
      working-directory: ${{ inputs.working-directory }}
      env:
        GATE_ARGUMENTS: ${{ inputs.arguments }}
        GATE_BASE: ${{ inputs.base }}
        GATE_NAME: ${{ inputs.name }}
      run: bash "$GITHUB_ACTION_PATH/measure.sh"
    - if: ${{ !cancelled() && github.event_name != 'workflow_run' }}
      uses: actions/upload-artifact@v7
      with:
        name: windtunnel-comment-${{ inputs.name }}
        path: ${{ runner.temp }}/windtunnel/${{ inputs.name }}/*.md
        overwrite: true
    - if: ${{ !cancelled() && github.event_name != 'workflow_run' }}
      uses: actions/upload-artifact@v7
      with:
        name: windtunnel-results-${{ inputs.name }}
        path: ${{ runner.temp }}/windtunnel/${{ inputs.name }}/results
        if-no-files-found: ignore
        overwrite: true

    # These steps may write. They run nothing of the pull request, and unpack far from any code.
    - if: github.event_name == 'workflow_run'
      uses: actions/download-artifact@v8
      with:
        pattern: windtunnel-comment-*
        merge-multiple: true
        path: ${{ runner.temp }}/windtunnel-untrusted
        run-id: ${{ github.event.workflow_run.id }}
        github-token: ${{ github.token }}
    - name: comment
      if: github.event_name == 'workflow_run'
      shell: bash
      env:
        GH_TOKEN: ${{ github.token }}
      run: node "$GITHUB_ACTION_PATH/comment.mjs" "$RUNNER_TEMP/windtunnel-untrusted"
