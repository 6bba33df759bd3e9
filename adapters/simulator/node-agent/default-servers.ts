import { compareBytes } from './answer.ts';
import { nginxStatements } from './nginx.ts';

/** This simulates which server of nginx answers the names that no server lists. */

interface ServerBlock {
  name?: string;
  readonly listens: string[][];
}

/** Returns the first name of the default server of each socket, by socket. A server without a name gives `''`. */
export function defaultServers(files: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  const first = new Map<string, string>();
  const marked = new Map<string, string>();
  // Debian's nginx reads conf.d before sites-enabled, which is also their order by name.
  const texts = [...files].sort(([a], [b]) => compareBytes(a, b)).map(([, text]) => text);
  for (const { name = '', listens } of texts.flatMap(serverBlocks)) {
    for (const [where = '', ...flags] of listens.length > 0 ? listens : [['80']]) {
      const socket = listenSocket(where);
      if (!first.has(socket)) first.set(socket, name);
      if (flags.includes('default_server')) marked.set(socket, name);
    }
  }
  return new Map([...first, ...marked]);
}

function serverBlocks(text: string): ServerBlock[] {
  const servers: ServerBlock[] = [];
  for (const { words } of nginxStatements(text)) {
    const [directive, ...values] = words;
    // A `server` with values is a member of an upstream.
    if (directive === 'server' && values.length === 0) servers.push({ listens: [] });
    const server = servers.at(-1);
    if (server && directive === 'listen') server.listens.push(values);
    if (server && directive === 'server_name') server.name ??= values[0]?.toLowerCase();
  }
  return servers;
}

function listenSocket(where: string): string {
  if (/^\d+$/.test(where)) return `*:${where}`;
  const socket = /:\d+$/.test(where) ? where : `${where}:80`;
  return socket.toLowerCase().replace(/^0\.0\.0\.0:/, '*:');
}

/** This pattern matches no name. */
export const NO_SERVER_NAME = '~^(?!)';

export function hasMatchingBraces(text: string): boolean {
  const count = (brace: string) => nginxStatements(text).filter(({ end }) => end === brace).length;
  return count('{') === count('}');
}

/** nginx reads these from the default server of a socket for all its sites, since it does not know the name yet. */
const FOR_WHOLE_SOCKET = [
  'ssl',
  'http2',
  'client_header_buffer_size',
  'client_header_timeout',
  'large_client_header_buffers',
  'ignore_invalid_headers',
  'merge_slashes',
  'underscores_in_headers',
];

/** These are the words of each directive of a server. */
type Directives = (readonly string[])[];

const hasDirective = (server: Directives, wanted: string): boolean => server.some(([name]) => name === wanted);

function hasCertificateElsewhere(server: Directives): boolean {
  const words = server.flatMap(([name, ...values]) => (name === 'listen' || name === 'ssl' ? values : []));
  return !hasDirective(server, 'ssl_certificate') && words.some((word) => ['ssl', 'quic', 'on'].includes(word));
}

function sharedWithCatchAll([name = '', ...values]: readonly string[], server: Directives): string {
  const [first] = values;
  if (first === undefined || values.some((value) => !/^[^\s"';{}#\\]+$/.test(value))) return '';
  const flags = values.filter((value) => ['ssl', 'quic', 'http2', 'proxy_protocol'].includes(value));
  if (name === 'listen') return `${[name, first, ...flags].join(' ')}; `;
  const includesTls = name === 'include' && (/ssl|tls/.test(first) || hasCertificateElsewhere(server));
  const isShared = name.startsWith('ssl_') || FOR_WHOLE_SOCKET.includes(name) || includesTls;
  return isShared ? `${[name, ...values].join(' ')}; ` : '';
}

/** Returns, for each server of a site, one that stands before it and closes the connection. */
export function catchAllServers(text: string): string {
  if (!hasMatchingBraces(text)) return '';
  const servers: Directives[] = [];
  const open: string[] = [];
  for (const { end, words } of nginxStatements(text)) {
    if (end === '}') open.pop();
    else if (open.join() === 'server') servers.at(-1)?.push(words);
    if (end === '{') open.push(words[0] ?? '');
    if (end === '{' && open.join() === 'server') servers.push([]);
  }
  const lines = servers
    .filter((server) => hasDirective(server, 'listen') || !hasDirective(server, 'include'))
    .map((server) => server.map((words) => sharedWithCatchAll(words, server)).join(''))
    .map((shared) => `server { ${shared}server_name "${NO_SERVER_NAME}"; return 444; }\n`);
  if (lines.length === 0) return '';
  return `# Requests for names that no site lists end here, unless another server is the default.\n${lines.join('')}`;
}
