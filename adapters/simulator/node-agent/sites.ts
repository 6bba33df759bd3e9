import { createHash } from 'node:crypto';
import { webOf } from '../systems/web.ts';
import { bytesOf, fault, oneLine, visible } from './answer.ts';
import { type AgentCall, type Verbs, verb } from './call.ts';
import { certbotTrouble } from './certbot.ts';
import * as field from './fields.ts';
import { mustRead, nginxReads, serverNames } from './nginx.ts';
import { Inside } from './programs-inside.ts';
import { mustAllow } from './script.ts';

/** proxy.sites, proxy.reach, proxy.site, proxy.certificate, proxy.remove. */

const SITES = '/etc/nginx/conf.d';
const WEBROOT = '/var/lib/bascule-acme';
const LIVE = '/etc/letsencrypt/live';

const siteFile = (domain: string): string => `${SITES}/bascule-${domain}.conf`;
const certificate = (domain: string): string => `bascule-${domain}`;
const sha256 = (bytes: string): string => createHash('sha256').update(Buffer.from(bytes, 'latin1')).digest('hex');

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';
const OCTET = '(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const domain = field.text(
  new RegExp(`^(?=.{4,253}$)((?:${LABEL}\\.)+(?=[a-z])${LABEL})$`),
  'a domain (wiki.example.org)',
);
const ipv4 = field.text(new RegExp(`^(${OCTET}(?:\\.${OCTET}){3})$`), 'an IPv4 address');
const siteText: field.Check<string> = (name, value) =>
  bytesOf(
    field.text(
      /^([^\x00-\x08\x0b-\x1f\x7f]{1,16384})$/u,
      'the template of a site (at most 16384 characters, no control characters)',
    )(name, value),
  );

interface About {
  readonly vmid: number;
  readonly domain: string;
  readonly mac?: string;
}

interface Site extends About {
  readonly marker: string;
  readonly guest: number;
  /** MAC address of that guest. */
  readonly owner: string;
  readonly address: string;
  readonly port: number;
  /** As bytes. */
  readonly template: string;
  readonly https: boolean;
}

function textOf(args: Site): string {
  const live = `${LIVE}/${certificate(args.domain)}`;
  const values: Readonly<Record<string, string>> = {
    domain: args.domain,
    address: args.address,
    port: String(args.port),
    certificate: `${live}/fullchain.pem`,
    key: `${live}/privkey.pem`,
    challenge: `location ^~ /.well-known/acme-challenge/ { root ${WEBROOT}; default_type text/plain; }`,
  };
  const kept = args.https ? args.template : args.template.replace(/^#[ \t]*https[ \t]*\n[\s\S]*/im, '');
  const filled = kept.replace(
    /(?<!\$)\{(domain|address|port|certificate|key|challenge)\}/g,
    (_, name: string) => values[name]!,
  );
  const text = filled.endsWith('\n') ? filled : `${filled}\n`;
  const head = `# Made by Bascule for guest ${args.guest} (${args.owner}) at ${args.address}:${args.port}, ${args.marker}`;
  return `${head}, ${sha256(text).slice(0, 16)}\n${text}`;
}

const HEAD =
  /^# Made by Bascule for guest ([0-9]{3,9}) \(([0-9A-F:]{17})\) at ([0-9.]{7,15}):([0-9]{1,5}), (bascule:[A-Za-z0-9._:-]{1,64}), ([0-9a-f]{16})\n([\s\S]*)$/;

/** Undefined: somebody else made it. */
function factsOf(text: string | undefined) {
  const [, guest, owner, address, number, marker, sum, rest = ''] = HEAD.exec(text ?? '') ?? [];
  if (guest === undefined) return undefined;
  return {
    guest: Number(guest),
    owner,
    address,
    port: Number(number),
    marker,
    https: /^\s*ssl_certificate\s/m.test(rest),
    edited: sha256(rest).slice(0, 16) !== sum,
  };
}

function sites({ vmid }: { readonly vmid: number }, call: AgentCall): object {
  const what = `the web sites of CT ${vmid} are unknown`;
  const files = mustRead(new Inside(call, vmid), what);
  const found: object[] = [];
  const names: object[] = [];
  for (const [path, text] of [...files].toSorted(([a], [b]) => (a < b ? -1 : 1))) {
    const its = /^\/etc\/nginx\/conf\.d\/bascule-([a-z0-9.-]+)\.conf$/.exec(path)?.[1];
    const facts = its === undefined ? undefined : factsOf(text);
    if (facts) found.push({ domain: its, ...facts });
    else
      names.push(
        ...serverNames(text)
          .filter((name) => /[a-z0-9]/.test(name))
          .map((name) => ({ name: visible(name, 300), file: visible(path, 300) })),
      );
  }
  const byHand = webOf(call.agent.world).byHand.map(({ name }) => ({ name, file: `/etc/nginx/sites-enabled/${name}` }));
  return { vmid, sites: found, names: [...names, ...byHand] };
}

function reach(
  args: { readonly vmid: number; readonly domain: string; readonly address: string; readonly port: number },
  call: AgentCall,
): object {
  new Inside(call, args.vmid);
  const { outside } = call.agent;
  return {
    vmid: args.vmid,
    addresses: [...outside.addresses(args.domain)].sort(),
    open: outside.open(args.address, args.port),
  };
}

/** Nobody else's site and nobody else's file. */
function mustBeFree(args: Site, inside: Inside, what: string): void {
  const file = siteFile(args.domain);
  const now = inside.read(file);
  const facts = factsOf(now);
  if (now !== undefined && !facts)
    fault(
      'conflict',
      what,
      `${file} is there and was not made by Bascule`,
      'choose another domain, or move that file away',
    );
  if (facts && facts.marker !== args.marker)
    fault('conflict', what, `it is published already, for guest ${facts.guest}`, 'remove that first: proxy remove');
  const other = [...mustRead(inside, what)]
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .find(
      ([path, text]) =>
        path !== file && serverNames(text).some((name) => name === args.domain || name === `.${args.domain}`),
    );
  if (other)
    fault(
      'conflict',
      what,
      `another site has this name: ${visible(other[0], 300)}`,
      'choose another domain, or remove the name there',
    );
}

function write(inside: Inside, file: string, text: string): void {
  const fresh = `${file}.new`;
  inside.does(['rm', '-f', '--', fresh], '', () => undefined);
  inside.does(['dd', `of=${fresh}`, 'conv=excl,fsync', 'status=none'], text, () => undefined);
  inside.does(['chmod', '0644', '--', fresh], '', () => undefined);
  inside.does(['mv', '-T', '-f', '--', fresh, file], '', () => inside.write(file, text));
}

function site(args: Site, call: AgentCall): object {
  const { vmid, https } = args;
  const what = `${args.domain} was not published`;
  const file = siteFile(args.domain);
  const sum = sha256(args.template);
  mustAllow(call, 'template', sum, what);
  const inside = new Inside(call, vmid, args.mac);
  mustBeFree(args, inside, what);
  const before = inside.read(file);
  const text = textOf(args);
  write(inside, file, text);
  if (call.would) return {};
  const reads = nginxReads(inside, what);
  const why =
    'refuses' in reads
      ? `nginx refuses the site: ${oneLine(reads.refuses)}`
      : reads.files.has(file)
        ? undefined
        : `nginx does not read ${SITES}/*.conf`;
  if (why !== undefined) {
    if (before === undefined) inside.remove(file);
    else inside.write(file, before);
    fault('refused', what, why, 'correct the template of the config, or what nginx names');
  }
  if (text !== before) call.agent.happened('proxy.site', args.domain);
  return { vmid, domain: args.domain, https, changed: true };
}

function siteProbe(args: Site, call: AgentCall): object {
  const inside = new Inside(call, args.vmid, args.mac);
  const now = inside.read(siteFile(args.domain));
  const facts = factsOf(now);
  if (facts?.marker !== args.marker)
    return {
      state: 'absent',
      evidence: facts ? 'its file is of another request' : 'it has no file of this request',
    };
  if (args.https && now !== textOf(args)) return { state: 'absent', evidence: 'its file is there, without https' };
  return { state: 'partial', evidence: 'its file is there; whether nginx has read it is not recorded' };
}

function getCertificate(args: About, call: AgentCall): object {
  const { vmid } = args;
  const what = `${args.domain} got no certificate`;
  const name = certificate(args.domain);
  const live = `${LIVE}/${name}`;
  const inside = new Inside(call, vmid, args.mac);
  const had = inside.stat(`${live}/fullchain.pem`) !== undefined;
  if (!inside.stat('/usr/bin/certbot') && !inside.stat('/usr/local/bin/certbot'))
    fault('unavailable', what, `CT ${vmid} has no certbot`, 'install certbot in it');
  if (!inside.stat('/etc/letsencrypt/accounts/regr.json'))
    fault('conflict', what, `certbot in CT ${vmid} has no account yet`, 'there, once: certbot register');
  inside.does(['mkdir', '-p', '-m', '755', '--', WEBROOT], '', () => inside.folder(WEBROOT, 0o755));
  const webroot = ['--webroot', '--webroot-path', WEBROOT];
  const kept = ['--keep-until-expiring', '--deploy-hook', 'nginx -s reload'];
  const asks = ['certbot', 'certonly', '--non-interactive', ...webroot, '-d', args.domain, '--cert-name', name];
  inside.does([...asks, ...kept], '', () => {
    const said = call.agent.outside.certbot(args.domain);
    if (said !== undefined) {
      const { kind, why, next } = certbotTrouble(bytesOf(said));
      fault(kind, what, why, next);
    }
    inside.folder(live, 0o755);
    for (const part of ['fullchain', 'privkey']) inside.write(`${live}/${part}.pem`, `${part} of ${args.domain}\n`);
    if (!had) call.agent.happened('proxy.certificate', args.domain);
  });
  return { vmid, domain: args.domain, changed: !had };
}

function certificateProbe(args: About, call: AgentCall): object {
  const inside = new Inside(call, args.vmid, args.mac);
  return inside.stat(`${LIVE}/${certificate(args.domain)}/fullchain.pem`)
    ? { state: 'already', evidence: 'its certificate is there' }
    : { state: 'absent', evidence: 'it has no certificate' };
}

function remove(args: About & { readonly marker?: string }, call: AgentCall): object {
  const { vmid } = args;
  const what = `${args.domain} was not removed`;
  const file = siteFile(args.domain);
  const inside = new Inside(call, vmid, args.mac);
  const now = inside.read(file);
  const facts = factsOf(now);
  if (now !== undefined && !facts)
    fault('forbidden', what, `${file} was not made by Bascule`, 'whoever made it can remove it');
  if (facts && args.marker !== undefined && facts.marker !== args.marker)
    fault('changed', what, 'it was published again since', 'check it: proxy list');
  if (facts) {
    mustRead(inside, what);
    inside.does(['mv', '-T', '-f', '--', file, `${file}.old`], '', () => inside.remove(file));
    inside.does(['rm', '-f', '--', `${file}.old`], '', () => call.agent.happened('proxy.remove', args.domain));
  }
  const name = certificate(args.domain);
  const had = inside.stat(`${LIVE}/${name}`) !== undefined;
  if (had)
    inside.does(['certbot', 'delete', '--non-interactive', '--cert-name', name], '', () =>
      inside.remove(`${LIVE}/${name}`),
    );
  return { vmid, domain: args.domain, changed: facts !== undefined || had };
}

function removeProbe(args: About, call: AgentCall): object {
  const inside = new Inside(call, args.vmid, args.mac);
  const file = inside.stat(siteFile(args.domain));
  if (!file && !inside.stat(`${LIVE}/${certificate(args.domain)}`))
    return {
      state: 'already',
      evidence: 'it has neither a file nor a certificate; who removed them is not recorded',
    };
  return { state: 'absent', evidence: file ? 'its file is there' : 'its certificate is there' };
}

const about = { vmid: field.vmid, domain };
const change = { may: { mac: field.mac }, changes: true };

export const siteVerbs: Verbs = {
  'proxy.sites': verb({ needs: { vmid: field.vmid }, may: {}, run: sites }),
  'proxy.reach': verb({ needs: { ...about, address: ipv4, port: field.port }, may: {}, run: reach }),
  'proxy.site': verb({
    needs: {
      ...about,
      marker: field.marker,
      guest: field.vmid,
      owner: field.mac,
      address: ipv4,
      port: field.port,
      template: siteText,
      https: field.flag,
    },
    ...change,
    run: site,
    probe: siteProbe,
  }),
  'proxy.certificate': verb({ needs: about, ...change, run: getCertificate, probe: certificateProbe }),
  'proxy.remove': verb({
    needs: about,
    may: { mac: field.mac, marker: field.marker },
    changes: true,
    run: remove,
    probe: removeProbe,
  }),
};
