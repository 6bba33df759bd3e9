import { listFolderNames } from '../disks/tree.ts';
import { refuse } from './answer.ts';
import type { RunningContainer } from './running-container.ts';

/** This simulates which files a container's nginx reads, and which configurations it refuses. */

const MAIN_CONFIG = '/etc/nginx/nginx.conf';

function includedFiles(inside: RunningContainer, main: string): string[] {
  return ['conf.d', 'sites-enabled']
    .filter((folder) => main.includes(`/etc/nginx/${folder}/*`) && inside.stat(`/etc/nginx/${folder}`))
    .flatMap((folder) =>
      listFolderNames(inside.root, `etc/nginx/${folder}`)
        .filter((name) => folder !== 'conf.d' || name.endsWith('.conf'))
        .map((name) => `/etc/nginx/${folder}/${name}`),
    );
}

/** Returns the text of each file that nginx reads, by path. */
export function nginxFiles(inside: RunningContainer): ReadonlyMap<string, string> {
  const main = inside.read(MAIN_CONFIG) ?? refuse('unavailable', `CT ${inside.vmid} has no nginx`);
  const paths = [MAIN_CONFIG, ...includedFiles(inside, main)].sort();
  const files = new Map(paths.map((path) => [path, inside.read(path) ?? '']));
  for (const [path, text] of files) {
    const error = configError(inside, path, text);
    if (error) refuse('conflict', `nginx in CT ${inside.vmid} refuses its configuration as it is: ${error}`);
  }
  return files;
}

export function configError(inside: RunningContainer, path: string, text: string): string | undefined {
  const count = (character: string): number => text.split(character).length - 1;
  if (count('{') > count('}')) return `unexpected end of file, expecting "}" in ${path}:${text.split('\n').length}`;
  const missing = directiveValues(text, 'ssl_certificate').find((file) => !inside.stat(file));
  return missing && `cannot load certificate "${missing}"`;
}

/** Lists the values of all directives of that name in a file. */
export function directiveValues(text: string, directive: string): string[] {
  const statements = text.replace(/#.*/g, '').split(/[;{}]/);
  const words = statements.map((statement) => statement.replaceAll('"', '').trim().split(/\s+/));
  return words.flatMap(([name, ...values]) => (name === directive ? values : []));
}

/** Lists every `server_name` of a file. */
export const serverNames = (text: string): string[] =>
  directiveValues(text, 'server_name').map((name) => name.toLowerCase());
