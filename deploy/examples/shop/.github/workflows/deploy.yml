# docs/recipes.md#deploy-from-github-actions lists the secrets and variables.
name: Deploy
on:
  push:
    branches: [main]
  pull_request:
    types: [opened, reopened, synchronize, closed]
permissions:
  contents: read
# A second deploy would supersede the first, and fail its run.
concurrency: deploy-${{ github.event.number || 'main' }}

jobs:
  deploy:
    if: github.event_name == 'push'
    # Keep DB_PASSWORD in this environment, and limit it to main. Any branch can read the repository's secrets.
    environment: production
    # For arm64 servers, use ubuntu-24.04-arm. This runner cannot run their programs during a build.
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      # Lets `skein login` request the ID token that identifies this repository and branch.
      id-token: write
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - name: Install the CLI
        env:
          SKEIN_RELEASE_URL: ${{ vars.SKEIN_RELEASE_URL }}
        run: |
          curl -fsSL "$SKEIN_RELEASE_URL/install.sh" | sh
          echo "$HOME/.local/bin" >> "$GITHUB_PATH"
      - name: Sign in
        env:
          MANAGER: ${{ vars.SKEIN_HOST }}
          SKEIN_CA: ${{ vars.SKEIN_CA }}
        run: |
          printf '%s\n' "$SKEIN_CA" > "$RUNNER_TEMP/cluster-ca.pem"
          skein login --ca "$RUNNER_TEMP/cluster-ca.pem" --grant ci "$MANAGER"
      - name: Build and deploy
        env:
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
          SHOP_HOST: ${{ vars.SHOP_HOST }}
          SHOP_TLS: ${{ vars.SHOP_TLS }}
        run: skein stack deploy --message "$GITHUB_SHA"

  # docs/guides/previews.md#preview-every-pull-request lists the grant and the secret.
  preview:
    # GitHub issues no ID token for a pull request from a fork, and passes no Actions secrets to Dependabot.
    if: >-
      github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
      && github.event.pull_request.user.login != 'dependabot[bot]'
    env:
      PREVIEW: pr${{ github.event.number }}
    runs-on: ubuntu-24.04
    permissions:
      contents: read
      # Lets `skein login` request the ID token that identifies this repository and event.
      id-token: write
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
        if: github.event.action != 'closed'
      - name: Install the CLI
        env:
          SKEIN_RELEASE_URL: ${{ vars.SKEIN_RELEASE_URL }}
        run: |
          curl -fsSL "$SKEIN_RELEASE_URL/install.sh" | sh
          echo "$HOME/.local/bin" >> "$GITHUB_PATH"
      - name: Sign in
        env:
          MANAGER: ${{ vars.SKEIN_HOST }}
          SKEIN_CA: ${{ vars.SKEIN_CA }}
        run: |
          printf '%s\n' "$SKEIN_CA" > "$RUNNER_TEMP/cluster-ca.pem"
          skein login --ca "$RUNNER_TEMP/cluster-ca.pem" --grant previews "$MANAGER"
      - name: Deploy the preview
        if: github.event.action != 'closed'
        env:
          PREVIEW_DB_PASSWORD: ${{ secrets.PREVIEW_DB_PASSWORD }}
          SHOP_HOST: ${{ vars.SHOP_HOST }}
          SHOP_TLS: ${{ vars.SHOP_TLS }}
        run: |
          skein stack deploy --preview "$PREVIEW" --prune --message "$GITHUB_SHA" shop | tee "$RUNNER_TEMP/deploy.log"
          tail -n 1 "$RUNNER_TEMP/deploy.log" >> "$GITHUB_STEP_SUMMARY"
      - name: Remove the preview
        if: github.event.action == 'closed'
        run: skein stack rm "shop--$PREVIEW"
