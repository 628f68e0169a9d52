import { assertPresent } from "../../../base/assert.ts";
import { cacheDirectory } from "../../../deploy/images/cache.ts";
import { run } from "../../../deploy/tools/command.ts";
import { databases } from "../databases/drills/databases.ts";
import { buildDrillImage, type DrillImage, downloadPackages } from "../databases/drills/images.ts";

/* Builds substitutes for the official images of WordPress and MariaDB from Debian's packages. */

const root = `${cacheDirectory}/drills/wordpress-packages`;
const extensions = ["ctype", "mysqlnd", "mysqli", "fileinfo"];

/** As in the official image, the whole site is copied into an empty volume. */
const wordpress: DrillImage = {
  name: "wordpress",
  root,
  files: [
    "/usr/bin/php[0-9]*",
    `/usr/lib/php/*/{${extensions.join(",")}}.so`,
    "/wordpress.tar",
    "/usr/share/zoneinfo/UTC",
  ],
  user: "www-data",
  entrypoint: `
    cd /var/www/html
    printf 'extension=%s\\n' ${extensions.join(" ")} >/tmp/php.ini
    ln -sf /usr/bin/php[0-9]* /bin/php
    if [ ! -e index.php ]; then
      tar -xf /wordpress.tar
      sed "s/database_name_here/wordpress/; s/username_here/wordpress/; s/password_here//; s/'localhost'/'$WORDPRESS_DB_HOST'/" \\
        wp-config-sample.php >wp-config.php
      sed -i "1a define('WP_HTTP_BLOCK_EXTERNAL', true); define('DISABLE_WP_CRON', true);" wp-config.php
      chown -R www-data:www-data .
    fi
    exec $run php -S 0.0.0.0:8080`,
  environment: ["PHPRC=/tmp/php.ini"],
  volumes: ["/var/www/html"],
  stopSignal: "SIGINT",
};

/** Returns a shell script that creates both images in a Docker Engine. */
export async function prepareWordpressImages(): Promise<string> {
  await downloadPackages(["php-cli", "php-mysql", "wordpress"], root);
  // Some paths are too long for the project's own tar writer.
  await run(["tar", "--create", `--file=${root}/wordpress.tar`, `--directory=${root}/usr/share/wordpress`, "."]);
  const drill = assertPresent(
    databases.find(({ name }) => name === "mariadb"),
    "the MariaDB image",
  );
  const entrypoint = drill.entrypoint.replaceAll("shop", "wordpress");
  const images = {
    "mariadb:10.11": await buildDrillImage({ ...drill, name: "wordpress-mariadb", entrypoint }),
    "wordpress:6": await buildDrillImage(wordpress),
  };
  return Object.entries(images)
    .map(([tag, { name, path }]) => `docker load --quiet --input ${path} && docker tag ${name} ${tag}`)
    .join(" && ");
}

/** The usual compose file, which has no setting of Skein's. */
export const wordpressCompose = `services:
  db:
    image: mariadb:10.11
    volumes: ["db:/var/lib/mysql"]
  wordpress:
    image: wordpress:6
    depends_on: [db]
    environment: { WORDPRESS_DB_HOST: db }
    ports: ["8080:8080"]
    volumes: ["site:/var/www/html"]
volumes: { db: {}, site: {} }
`;

/** A PHP script that installs the site, and publishes posts that each have an upload of random bytes. */
export function formatFillScript(url: string, posts: number, uploadBytes: number): string {
  return `<?php
define('WP_INSTALLING', true);
define('WP_SITEURL', '${url}');
function wp_new_blog_notification() {}
require '/var/www/html/wp-load.php';
require ABSPATH . 'wp-admin/includes/upgrade.php';
wp_install('Blog', 'admin', 'admin@blog.test', true, '', 'password');
for ($number = 1; $number <= ${posts}; $number++) {
  $post = wp_insert_post(['post_title' => "Bücher $number", 'post_status' => 'publish', 'post_author' => 1], true);
  $upload = wp_upload_bits("book-$number.pdf", null, random_bytes(${uploadBytes}));
  if (is_wp_error($post) || $upload['error']) exit(1);
  wp_insert_attachment(['post_mime_type' => $upload['type'], 'guid' => $upload['url']], $upload['file'], $post);
}`;
}
