import { namesIn } from '../disks/tree.ts';
import { fault } from './answer.ts';
import type { Inside } from './programs-inside.ts';

/** The nginx of a container: what it reads, and what it would refuse. */

/** Path to text of each file; or the first thing that it refuses. */
export type Reads = { readonly files: ReadonlyMap<string, string> } | { readonly refuses: string };

const MAIN = '/etc/nginx/nginx.conf';

function included(inside: Inside, main: string): string[] {
  return ['conf.d', 'sites-enabled']
    .filter((folder) => main.includes(`/etc/nginx/${folder}/*`) && inside.stat(`/etc/nginx/${folder}`))
    .flatMap((folder) =>
      namesIn(inside.root, `etc/nginx/${folder}`)
        .filter((name) => folder !== 'conf.d' || name.endsWith('.conf'))
        .map((name) => `/etc/nginx/${folder}/${name}`),
    );
}

export function nginxReads(inside: Inside, what: string): Reads {
  const main = inside.read(MAIN);
  if (main === undefined)
    return fault(
      'unavailable',
      what,
      `CT ${inside.vmid} has no nginx, or it could not start a program it needs`,
      'install nginx in the container',
    );
  const files = new Map([MAIN, ...included(inside, main)].map((path) => [path, inside.read(path) ?? '']));
  for (const [path, text] of files) {
    const refuses = refusal(inside, path, text);
    if (refuses !== undefined) return { refuses };
  }
  return { files };
}

function refusal(inside: Inside, path: string, text: string): string | undefined {
  const count = (character: string): number => text.split(character).length - 1;
  if (count('{') > count('}')) return `unexpected end of file, expecting "}" in ${path}:${text.split('\n').length}`;
  const missing = [...text.matchAll(/^\s*ssl_certificate\s+([^\s;]+);/gm)].find(([, file = '']) => !inside.stat(file));
  return missing && cannotLoad(missing[1]!);
}

const cannotLoad = (file: string): string =>
  `cannot load certificate "${file}": BIO_new_file() failed (SSL: error:80000002:system library::No such file or directory:calling fopen(${file}, r) error:10000080:BIO routines::no such file)`;

export function mustRead(inside: Inside, what: string): ReadonlyMap<string, string> {
  const reads = nginxReads(inside, what);
  if ('files' in reads) return reads.files;
  return fault(
    'conflict',
    what,
    `nginx in CT ${inside.vmid} refuses its configuration as it is: ${reads.refuses}`,
    `correct that in CT ${inside.vmid}, until nginx -t says it is successful`,
  );
}

/** Words end at blanks, `;` and `{`, unless they are quoted. */
const WORD = /(?:\s+|#[^\n]*|"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([;{}])|((?:\\.|\$\{|[^\s;{\\])+))/gsy;

/** Every `server_name` of a file. */
export function serverNames(text: string): string[] {
  const names: string[] = [];
  let words: string[] = [];
  for (const [, double, single, end, word] of text.matchAll(WORD)) {
    if (end !== undefined) {
      if (words[0] === 'server_name') names.push(...words.slice(1).map((each) => each.toLowerCase()));
      words = [];
    } else if ((word ?? double ?? single) !== undefined) words.push(word ?? double ?? single ?? '');
  }
  return names;
}
