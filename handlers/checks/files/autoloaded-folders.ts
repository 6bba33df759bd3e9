/** Some program loads every file in these folders, whatever it is called. */
const LOADED: readonly RegExp[] = [
  /\/[^/]*(?:\.d|[-_]enabled|\.wants|\.requires)$/,
  /\/(?:confd|vhosts?|crontabs|cron\.[a-z]+)$/,
  /^\/(?:usr\/local\/)?etc\/(?:nginx|apache2|httpd|caddy|haproxy)\/(?:sites|servers|streams|includes?)$/,
  /^\/(?:etc\/periodic|var\/spool\/cron)$/,
];

/** Here each file or folder is loaded as a whole, and what lies deeper is its own matter. */
const PLUGINS = /\/(?:mu-)?plugins$/;

/** Returns the innermost such folder that a path lies in. Some programs also load what is in folders below it. */
export function autoloadedFolderOf(path: string): string | undefined {
  const parts = path.split('/');
  const folders = parts.slice(2).map((_, index) => parts.slice(0, index + 2).join('/'));
  const parent = folders.at(-1);
  if (parent !== undefined && PLUGINS.test(parent)) return parent;
  return folders.findLast((folder) => LOADED.some((pattern) => pattern.test(folder)));
}
