import { listFolderNames } from '../disks/tree.ts';
import { fault } from './answer.ts';
import type { RunningContainer } from './running-container.ts';

/** This simulates which files a container's nginx reads, and which configurations it refuses. */

/** nginx either reads its files, given as text by path, or names the first error. */
export type NginxConfig = { readonly files: ReadonlyMap<string, string> } | { readonly refuses: string };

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

export function nginxConfig(inside: RunningContainer, what: string): NginxConfig {
  const main = inside.read(MAIN_CONFIG);
  if (main === undefined)
    return fault(
      'unavailable',
      what,
      `CT ${inside.vmid} has no nginx, or it could not start a program it needs`,
      'install nginx in the container',
    );
  const files = new Map([MAIN_CONFIG, ...includedFiles(inside, main)].map((path) => [path, inside.read(path) ?? '']));
  for (const [path, text] of files) {
    const refuses = configError(inside, path, text);
    if (refuses !== undefined) return { refuses };
  }
  return { files };
}

function configError(inside: RunningContainer, path: string, text: string): string | undefined {
  const count = (character: string): number => text.split(character).length - 1;
  if (count('{') > count('}')) return `unexpected end of file, expecting "}" in ${path}:${text.split('\n').length}`;
  const certificates = [...text.matchAll(/^\s*ssl_certificate\s+([^\s;]+);/gm)].map(([, file = '']) => file);
  const missing = certificates.find((file) => !inside.stat(file));
  return missing && cannotLoad(missing);
}

const cannotLoad = (file: string): string =>
  `cannot load certificate "${file}": BIO_new_file() failed (SSL: error:80000002:system library::No such file or directory:calling fopen(${file}, r) error:10000080:BIO routines::no such file)`;

export function mustReadNginxConfig(inside: RunningContainer, what: string): ReadonlyMap<string, string> {
  const config = nginxConfig(inside, what);
  if ('files' in config) return config.files;
  return fault(
    'conflict',
    what,
    `nginx in CT ${inside.vmid} refuses its configuration as it is: ${config.refuses}`,
    `correct that in CT ${inside.vmid}, until nginx -t says it is successful`,
  );
}

/** Words end at blanks, `;` and `{`, unless they are quoted. */
const WORD = /(?:\s+|#[^\n]*|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([;{}])|((?:\\.|\$\{|[^\s;{\\])+))/gsy;

/** Lists the statements of a file, each as what ends it (`;`, `{` or `}`) and its words. */
export function nginxStatements(text: string): { readonly end: string; readonly words: string[] }[] {
  const statements = [];
  let words: string[] = [];
  for (const [, doubleQuoted, singleQuoted, terminator, unquoted] of text.matchAll(WORD)) {
    const word = unquoted ?? doubleQuoted ?? singleQuoted;
    if (word !== undefined) words.push(word);
    if (terminator === undefined) continue;
    statements.push({ end: terminator, words });
    words = [];
  }
  return statements;
}

/** Lists the values of all directives of that name in a file. */
export const directiveValues = (text: string, directive: string): string[] =>
  nginxStatements(text).flatMap(({ words: [name, ...values] }) => (name === directive ? values : []));

/** Lists every `server_name` of a file. */
export const serverNames = (text: string): string[] =>
  directiveValues(text, 'server_name').map((name) => name.toLowerCase());
