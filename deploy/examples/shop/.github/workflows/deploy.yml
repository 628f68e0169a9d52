# docs/recipes.md#deploy-from-github-actions lists the secrets and variables.
name: Deploy
on:
  push:
    branches: [main]
permissions:
  contents: read
# A second deploy would supersede the first, and fail its run.
concurrency: deploy

jobs:
  deploy:
    # For arm64 servers, use ubuntu-24.04-arm. This runner cannot run their programs during a build.
    runs-on: ubuntu-24.04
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
      - name: Build and deploy
        env:
          SKEIN_HOST: ${{ vars.SKEIN_HOST }}
          SKEIN_CA: ${{ vars.SKEIN_CA }}
          SKEIN_TOKEN: ${{ secrets.SKEIN_TOKEN }}
          DB_PASSWORD: ${{ secrets.DB_PASSWORD }}
          SHOP_HOST: ${{ vars.SHOP_HOST }}
          SHOP_TLS: ${{ vars.SHOP_TLS }}
        run: |
          printf '%s\n' "$SKEIN_CA" > cluster-ca.pem
          skein --tlsverify --tlscacert cluster-ca.pem stack deploy --atomic --message "$GITHUB_SHA"
