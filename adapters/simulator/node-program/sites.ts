import type { VerbArgs } from '../../../src/core/verbs/index.ts';
import { webStateOf } from '../systems/web.ts';
import { alreadyOrAbsent, fault, refuse, visibleBytes } from './answer.ts';
import type { ProgramCall, ProgramVerbs } from './call.ts';
import { mustRun } from './guest.ts';
import { configError, nginxFiles, serverNames } from './nginx.ts';
import { RunningContainer } from './running-container.ts';
import { allowedHash } from './script.ts';
import { certificateFolder, namesOfSite, siteFacts, siteFile, siteText } from './site-file.ts';

/** The proxy.* verbs manage web sites behind the nginx of a container. */

function proxySites({ vmid }: VerbArgs<'proxy.sites'>, call: ProgramCall) {
  const files = nginxFiles(new RunningContainer(call, vmid));
  const ownSites = [];
  const names = [];
  for (const [path, text] of files) {
    const domainInPath = /^\/etc\/nginx\/conf\.d\/bascule-([a-z0-9.-]+)\.conf$/.exec(path)?.[1];
    const facts = siteFacts(text);
    if (domainInPath !== undefined && facts) {
      // The program leaves out what a site does not have.
      const given = Object.entries(facts).filter(([, value]) => value !== undefined);
      ownSites.push({ domain: domainInPath, ...(Object.fromEntries(given) as typeof facts) });
      continue;
    }
    for (const name of serverNames(text)) {
      if (/[a-z0-9]/.test(name)) names.push({ name: visibleBytes(name, 300), file: visibleBytes(path, 300) });
    }
  }
  const byHand = webStateOf(call.program.world).byHand.map(({ name }) => ({
    name,
    file: `/etc/nginx/sites-enabled/${name}`,
  }));
  return { vmid, sites: ownSites, names: [...names, ...byHand] };
}

function proxyReach({ vmid, domain, address, port }: VerbArgs<'proxy.reach'>, call: ProgramCall) {
  mustRun(call, vmid);
  const { outside } = call.program;
  return { vmid, addresses: outside.addresses(domain).toSorted(), open: outside.open(address, port) };
}

function openSite({ vmid, mac, domain }: VerbArgs<'proxy.remove'>, call: ProgramCall) {
  const inside = new RunningContainer(call, vmid, mac);
  const file = siteFile(domain);
  const text = inside.read(file);
  const hasCertificate = inside.stat(`${certificateFolder(domain)}/fullchain.pem`) !== undefined;
  return { inside, file, text, facts: siteFacts(text), hasCertificate };
}

function proxySite(args: VerbArgs<'proxy.site'>, call: ProgramCall) {
  const { vmid, domain, https, address } = args;
  allowedHash(call, 'template', args.template, `${domain} was not published`);
  if ([...call.program.world.nodes.values()].some(({ ip }) => ip === address))
    refuse('forbidden', `${address} belongs to a node`);
  const { inside, file, text: before, facts } = openSite(args, call);
  if (before !== undefined && facts?.marker !== args.marker) refuse('conflict', 'it is published already');
  for (const [path, other] of nginxFiles(inside))
    if (path !== file && serverNames(other).some((name) => namesOfSite(args).includes(name.replace(/^\./, ''))))
      refuse('conflict', `another site has this name: ${path}`);
  call.beginChange();
  const text = siteText(args);
  const error = configError(inside, file, text);
  if (error) refuse('refused', `nginx refuses the site: ${error}`);
  inside.write(file, text);
  if (text !== before) call.program.happened('proxy.site', domain);
  return { vmid, domain, https, changed: true };
}

function proxySiteProbe(args: VerbArgs<'proxy.site'>, call: ProgramCall): object {
  const { text, facts } = openSite(args, call);
  if (facts?.marker !== args.marker) return { state: 'absent', evidence: 'it has no file of this request' };
  if (args.https && text !== siteText(args)) return { state: 'absent', evidence: 'its file is there, without https' };
  return { state: 'partial', evidence: 'its file is there; whether nginx has read it is not recorded' };
}

function proxyCertificate(args: VerbArgs<'proxy.certificate'>, call: ProgramCall) {
  const { vmid, domain } = args;
  const names = namesOfSite(args).join(' ');
  if (names.includes('*')) refuse('refused', "Let's Encrypt checks a wildcard only through DNS");
  const { inside, hasCertificate } = openSite(args, call);
  if (!inside.stat('/usr/bin/certbot') && !inside.stat('/usr/local/bin/certbot'))
    refuse('unavailable', `CT ${vmid} has no certbot`);
  call.beginChange();
  const trouble = call.program.outside.certbot(domain);
  if (trouble) fault('refused', `${domain} got no certificate`, trouble.why, trouble.next);
  const live = certificateFolder(domain);
  inside.makeFolder(live, 0o755);
  for (const part of ['fullchain', 'privkey']) inside.write(`${live}/${part}.pem`, `${part} of ${names}\n`);
  if (!hasCertificate) call.program.happened('proxy.certificate', domain);
  return { vmid, domain, changed: !hasCertificate };
}

function proxyRemove(args: VerbArgs<'proxy.remove'>, call: ProgramCall) {
  const { vmid, domain, marker } = args;
  const { inside, file, text, facts, hasCertificate } = openSite(args, call);
  if (text !== undefined && !facts) refuse('forbidden', `${file} was not made by Bascule`);
  if (facts && marker !== undefined && facts.marker !== marker) refuse('changed', 'it was published again since');
  if (!facts && !hasCertificate) return { vmid, domain, changed: false };
  call.beginChange();
  inside.remove(file);
  inside.remove(certificateFolder(domain));
  if (facts) call.program.happened('proxy.remove', domain);
  return { vmid, domain, changed: true };
}

export const siteVerbs = {
  'proxy.sites': { run: proxySites },
  'proxy.reach': { run: proxyReach },
  'proxy.site': { run: proxySite, probe: proxySiteProbe },
  'proxy.certificate': {
    run: proxyCertificate,
    probe(args, call) {
      const { hasCertificate } = openSite(args, call);
      return alreadyOrAbsent(hasCertificate, hasCertificate ? 'its certificate is there' : 'it has no certificate');
    },
  },
  'proxy.remove': {
    run: proxyRemove,
    probe(args, call) {
      const { text, hasCertificate } = openSite(args, call);
      if (text !== undefined) return { state: 'absent', evidence: 'its file is there' };
      if (hasCertificate) return { state: 'absent', evidence: 'its certificate is there' };
      return {
        state: 'already',
        evidence: 'it has neither a file nor a certificate; who removed them is not recorded',
      };
    },
  },
} satisfies Partial<ProgramVerbs>;
