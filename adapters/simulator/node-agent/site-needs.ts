import { fault, oneLine } from './answer.ts';
import type { AgentCall } from './call.ts';
import { directiveValues, serverNames } from './nginx.ts';
import type { RunningContainer } from './running-container.ts';
import { certificateName, LIVE, namesOfSite, type SiteArgs, siteText } from './site-file.ts';

/** What a new site needs, although nginx -t passes without it. */

export function mustBeUpstream({ address }: SiteArgs, { agent }: AgentCall, what: string): void {
  const first = Number(address.split('.')[0]);
  const next = 'name the address of the machine that has the web site';
  if (first === 0 || first === 127 || first >= 224 || address.startsWith('169.254.'))
    fault('forbidden', what, `${address} is loopback, link-local or no address of a machine`, next);
  if ([...agent.world.nodes.values()].some(({ ip }) => ip === address))
    fault('forbidden', what, `${address} belongs to a node`, next);
}

/** Once a server listens on one address, nginx no longer looks there among those that listen on all addresses. */
export function mustNotHideServers(
  { vmid }: SiteArgs,
  socketsBefore: ReadonlyMap<string, string>,
  socketsAfter: ReadonlyMap<string, string>,
  what: string,
): void {
  for (const socket of [...socketsAfter.keys()].sort()) {
    const everywhere = socket.replace(/^[0-9.]+:/, '*:').replace(/^\[[^\]]*\]:/, '[::]:');
    if (socketsBefore.has(socket) || !socketsBefore.has(everywhere)) continue;
    fault(
      'conflict',
      what,
      `its template listens on ${socket}, so the sites that listen on ${everywhere} would no longer answer at that address`,
      `take the address out of listen in the template, or in CT ${vmid} let another server listen on ${socket} first`,
    );
  }
}

const filesNamedBy = (text: string, directive: string): string[] =>
  [...new Set(directiveValues(text, directive))].filter((path) => /^\/[\w./+@-]{1,300}$/.test(path)).sort();

/** A simulated certificate is a text that lists its names. */
export function mustServeAllNames(args: SiteArgs, inside: RunningContainer, what: string): void {
  if (!args.aliases) return;
  const text = siteText({ ...args, https: true });
  const served = serverNames(text);
  if (namesOfSite(args).some((name) => !served.includes(name)))
    fault(
      'refused',
      what,
      'its template has no place for several names',
      'write server_name {domain}; in the template',
    );
  const files = filesNamedBy(text, 'ssl_certificate');
  const [first] = files;
  if (first === undefined || files.includes(`${LIVE}/${certificateName(args.domain)}/fullchain.pem`)) return;
  const covered = files.flatMap((file) => inside.read(file)?.split(/\s+/) ?? []);
  const isCovered = (name: string) => covered.includes(name) || covered.includes(name.replace(/^[^.]+/, '*'));
  const missing = namesOfSite(args).filter((name) => !isCovered(name));
  if (missing.length === 0) return;
  fault(
    'conflict',
    what,
    `the certificate of its template, ${first}, is not for ${oneLine(missing.join(', '))}`,
    `get one for all its names in CT ${args.vmid}, or choose another template`,
  );
}

export function mustHavePasswordFiles(args: SiteArgs, inside: RunningContainer, what: string): void {
  const files = filesNamedBy(siteText({ ...args, https: true }), 'auth_basic_user_file');
  const missing = files.find((file) => !inside.stat(file));
  if (missing === undefined) return;
  fault(
    'conflict',
    what,
    `its template asks for a password, and the file ${missing} is missing`,
    `make it in CT ${args.vmid}: htpasswd -c ${missing} USER`,
  );
}
