import { webStateOf } from '../systems/web.ts';
import { badInput, compareBytes, fault, oneLine, utf8Bytes, visibleBytes } from './answer.ts';
import { type AgentCall, type AgentVerbs, defineVerb } from './call.ts';
import { certbotTrouble } from './certbot.ts';
import { defaultServers, hasMatchingBraces, NO_SERVER_NAME } from './default-servers.ts';
import * as field from './fields.ts';
import { mustRun } from './guest.ts';
import { directiveValues, mustReadNginxConfig, nginxConfig, serverNames } from './nginx.ts';
import { RunningContainer } from './running-container.ts';
import { mustAllowHash } from './script.ts';
import {
  certificateName,
  type DomainArgs,
  hashOfSiteText,
  LIVE,
  namesOfSite,
  SITES,
  type SiteArgs,
  siteFacts,
  siteFile,
  siteText,
  WEBROOT,
} from './site-file.ts';
import { mustBeUpstream, mustHavePasswordFiles, mustNotHideServers, mustServeAllNames } from './site-needs.ts';

/** The proxy.* verbs manage web sites behind the nginx of a container. */

const LABEL = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?';
const OCTET = '(?:25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])';
const aDomain = field.aText(
  new RegExp(`^(?=.{4,253}$)((?:${LABEL}\\.)+(?=[a-z])${LABEL})$`),
  'a domain (wiki.example.org)',
);
const someAliases: field.FieldCheck<string[]> = (name, value) => {
  if (!Array.isArray(value) || value.length === 0 || value.length > 19)
    return badInput(`${name} is not a list of 1 to 19 names`);
  return value.map((given, place) => {
    const alias = field.aText(/^([\s\S]{1,253})$/, 'a domain (wiki.example.org)')(`${name}[${place}]`, given);
    aDomain(`${name}[${place}]`, alias.replace(/^\*\./, ''));
    return alias;
  });
};
const anIpv4 = field.aText(new RegExp(`^(${OCTET}(?:\\.${OCTET}){3})$`), 'an IPv4 address');
const aSiteText: field.FieldCheck<string> = (name, value) =>
  utf8Bytes(
    field.aText(
      /^([^\x00-\x08\x0b-\x1f\x7f]{1,16384})$/u,
      'the template of a site (at most 16384 characters, no control characters)',
    )(name, value),
  );

const sortedByPath = (files: ReadonlyMap<string, string>) => [...files].sort(([a], [b]) => compareBytes(a, b));

function proxySites({ vmid }: { readonly vmid: number }, call: AgentCall) {
  const what = `the web sites of CT ${vmid} are unknown`;
  const files = mustReadNginxConfig(new RunningContainer(call, vmid), what);
  const ownSites = [];
  const names = [];
  for (const [path, text] of sortedByPath(files)) {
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
  const byHand = webStateOf(call.agent.world).byHand.map(({ name }) => ({
    name,
    file: `/etc/nginx/sites-enabled/${name}`,
  }));
  return { vmid, sites: ownSites, names: [...names, ...byHand] };
}

function proxyReach(
  args: { readonly vmid: number; readonly domain: string; readonly address: string; readonly port: number },
  call: AgentCall,
) {
  mustRun(call, args.vmid);
  const { outside } = call.agent;
  return {
    vmid: args.vmid,
    addresses: [...outside.addresses(args.domain)].sort(),
    open: outside.open(args.address, args.port),
  };
}

/** Ends the call if another site has this name or this file. */
function mustBeFreeDomain(args: SiteArgs, inside: RunningContainer, what: string): void {
  const file = siteFile(args.domain);
  const currentText = inside.read(file);
  const facts = siteFacts(currentText);
  if (currentText !== undefined && !facts)
    fault(
      'conflict',
      what,
      `${file} is there and was not made by Bascule`,
      'choose another domain, or move that file away',
    );
  if (facts && facts.marker !== args.marker) {
    const behind = facts.guest === undefined ? facts.address : `guest ${facts.guest}`;
    fault('conflict', what, `it is published already, for ${behind}`, 'remove that first: proxy remove');
  }
  const wanted = new Map<string, string>();
  // A template may make further names of the domain, such as www.{domain}.
  const further = serverNames(siteText({ ...args, https: true })).filter((name) => name.endsWith(`.${args.domain}`));
  for (const name of [...further, ...namesOfSite(args)])
    wanted.set(name, name).set(`.${name.replace(/^\*\./, '')}`, name);
  for (const [path, text] of sortedByPath(mustReadNginxConfig(inside, what))) {
    const [taken] = serverNames(text).flatMap((name) => wanted.get(name) ?? []);
    if (path === file || taken === undefined) continue;
    const name = taken === args.domain ? 'this name' : `the name ${taken}`;
    const why = `another site has ${name}: ${visibleBytes(path, 300)}`;
    fault('conflict', what, why, 'choose another domain, or remove the name there');
  }
}

/** Ends the call if the site would take the requests for unlisted names from a server that somebody else made. */
function mustKeepDefaultServers(args: SiteArgs, inside: RunningContainer, what: string): void {
  const files = mustReadNginxConfig(inside, what);
  const text = siteText({ ...args, https: true });
  if (!hasMatchingBraces(text)) return;
  if (directiveValues(text, 'listen').some((word) => word === 'default_server' || word === 'default'))
    fault(
      'refused',
      what,
      'its template has default_server, so it would get all requests for names that no site lists',
      'take default_server out of the template',
    );
  const before = defaultServers(files);
  const after = defaultServers(new Map(files).set(siteFile(args.domain), text));
  mustNotHideServers(args, before, after, what);
  const taken = sortedByPath(before).filter(
    ([socket, name]) => after.get(socket) !== name && name !== NO_SERVER_NAME && !files.has(siteFile(name)),
  );
  const name = taken[0]?.[1];
  if (name === undefined) return;
  const server = /[a-z0-9]/.test(name) ? visibleBytes(name, 100) : 'the server without a name';
  const sockets = taken
    .filter(([, owner]) => owner === name)
    .map(([socket]) => socket)
    .join(' and ');
  fault(
    'conflict',
    what,
    `it would get all requests on ${sockets} for names that no site lists, and those go to ${server} now`,
    `in CT ${args.vmid}, add default_server to the listen lines of ${server} for ${sockets}`,
  );
}

function writeSite(inside: RunningContainer, file: string, text: string): void {
  const temporary = `${file}.new`;
  inside.run(['rm', '-f', '--', temporary], '', () => undefined);
  inside.run(['dd', `of=${temporary}`, 'conv=excl,fsync', 'status=none'], text, () => undefined);
  inside.run(['chmod', '0644', '--', temporary], '', () => undefined);
  inside.run(['mv', '-T', '-f', '--', temporary, file], '', () => inside.write(file, text));
}

function whyNotServed(inside: RunningContainer, file: string, what: string): string | undefined {
  const config = nginxConfig(inside, what);
  if ('refuses' in config) return `nginx refuses the site: ${oneLine(config.refuses)}`;
  if (!config.files.has(file)) return `nginx does not read ${SITES}/*.conf`;
  return undefined;
}

function proxySite(args: SiteArgs, call: AgentCall) {
  const { vmid, https } = args;
  const what = `${args.domain} was not published`;
  const file = siteFile(args.domain);
  if ((args.guest === undefined) !== (args.owner === undefined)) badInput('guest and owner come together');
  const sum = hashOfSiteText(args.template);
  mustAllowHash(call, 'template', sum, what);
  mustBeUpstream(args, call, what);
  const inside = new RunningContainer(call, vmid, args.mac);
  mustBeFreeDomain(args, inside, what);
  mustKeepDefaultServers(args, inside, what);
  mustServeAllNames(args, inside, what);
  mustHavePasswordFiles(args, inside, what);
  const before = inside.read(file);
  const text = siteText(args);
  writeSite(inside, file, text);
  if (call.would) return undefined;
  const why = whyNotServed(inside, file, what);
  if (why !== undefined) {
    if (before === undefined) inside.remove(file);
    else inside.write(file, before);
    fault('refused', what, why, 'correct the template of the config, or what nginx names');
  }
  if (text !== before) call.agent.happened('proxy.site', args.domain);
  return { vmid, domain: args.domain, https, changed: true };
}

function proxySiteProbe(args: SiteArgs, call: AgentCall): object {
  const inside = new RunningContainer(call, args.vmid, args.mac);
  const currentText = inside.read(siteFile(args.domain));
  const facts = siteFacts(currentText);
  if (!facts) return { state: 'absent', evidence: 'it has no file of this request' };
  if (facts.marker !== args.marker) return { state: 'absent', evidence: 'its file is of another request' };
  if (args.https && currentText !== siteText(args))
    return { state: 'absent', evidence: 'its file is there, without https' };
  return { state: 'partial', evidence: 'its file is there; whether nginx has read it is not recorded' };
}

function proxyCertificate(args: DomainArgs, call: AgentCall) {
  const { vmid } = args;
  const what = `${args.domain} got no certificate`;
  const name = certificateName(args.domain);
  const live = `${LIVE}/${name}`;
  const names = namesOfSite(args);
  if (names.some((each) => each.includes('*')))
    fault(
      'refused',
      what,
      "Let's Encrypt checks a wildcard only through DNS, and this certificate comes over port 80",
      'use a template that names a certificate of its own',
    );
  const inside = new RunningContainer(call, vmid, args.mac);
  const hadCertificate = inside.stat(`${live}/fullchain.pem`) !== undefined;
  if (!inside.stat('/usr/bin/certbot') && !inside.stat('/usr/local/bin/certbot'))
    fault('unavailable', what, `CT ${vmid} has no certbot`, 'install certbot in it');
  if (!inside.stat('/etc/letsencrypt/accounts/regr.json'))
    fault('conflict', what, `certbot in CT ${vmid} has no account yet`, 'there, once: certbot register');
  inside.run(['mkdir', '-p', '-m', '755', '--', WEBROOT], '', () => inside.makeFolder(WEBROOT, 0o755));
  const webroot = ['--webroot', '--webroot-path', WEBROOT];
  const renewal = ['--keep-until-expiring', '--deploy-hook', 'nginx -s reload'];
  const domains = names.flatMap((each) => ['-d', each]);
  const request = ['certbot', 'certonly', '--non-interactive', ...webroot, ...domains, '--cert-name', name];
  inside.run([...request, ...renewal], '', () => {
    const errorOutput = call.agent.outside.certbot(args.domain);
    if (errorOutput !== undefined) {
      const { kind, why, next } = certbotTrouble(utf8Bytes(errorOutput), names.length > 1);
      fault(kind, what, why, next);
    }
    inside.makeFolder(live, 0o755);
    for (const part of ['fullchain', 'privkey']) inside.write(`${live}/${part}.pem`, `${part} of ${names.join(' ')}\n`);
    if (!hadCertificate) call.agent.happened('proxy.certificate', args.domain);
  });
  return { vmid, domain: args.domain, changed: !hadCertificate };
}

function proxyCertificateProbe(args: DomainArgs, call: AgentCall): object {
  const inside = new RunningContainer(call, args.vmid, args.mac);
  const fullchain = `${LIVE}/${certificateName(args.domain)}/fullchain.pem`;
  if (inside.stat(fullchain)) return { state: 'already', evidence: 'its certificate is there' };
  return { state: 'absent', evidence: 'it has no certificate' };
}

function proxyRemove(args: DomainArgs & { readonly marker?: string }, call: AgentCall) {
  const { vmid } = args;
  const what = `${args.domain} was not removed`;
  const file = siteFile(args.domain);
  const inside = new RunningContainer(call, vmid, args.mac);
  const currentText = inside.read(file);
  const facts = siteFacts(currentText);
  if (currentText !== undefined && !facts)
    fault('forbidden', what, `${file} was not made by Bascule`, 'whoever made it can remove it');
  if (facts && args.marker !== undefined && facts.marker !== args.marker)
    fault('changed', what, 'it was published again since', 'check it: proxy list');
  if (facts) {
    mustReadNginxConfig(inside, what);
    inside.run(['mv', '-T', '-f', '--', file, `${file}.old`], '', () => inside.remove(file));
    inside.run(['rm', '-f', '--', `${file}.old`], '', () => call.agent.happened('proxy.remove', args.domain));
  }
  const name = certificateName(args.domain);
  const hadCertificate = inside.stat(`${LIVE}/${name}`) !== undefined;
  if (hadCertificate)
    inside.run(['certbot', 'delete', '--non-interactive', '--cert-name', name], '', () =>
      inside.remove(`${LIVE}/${name}`),
    );
  return { vmid, domain: args.domain, changed: facts !== undefined || hadCertificate };
}

function proxyRemoveProbe(args: DomainArgs, call: AgentCall): object {
  const inside = new RunningContainer(call, args.vmid, args.mac);
  if (inside.stat(siteFile(args.domain))) return { state: 'absent', evidence: 'its file is there' };
  if (inside.stat(`${LIVE}/${certificateName(args.domain)}`))
    return { state: 'absent', evidence: 'its certificate is there' };
  return { state: 'already', evidence: 'it has neither a file nor a certificate; who removed them is not recorded' };
}

const domainFields = { vmid: field.aVmid, domain: aDomain };
const siteOptions = { mac: field.aMac, aliases: someAliases };

export const siteVerbs = {
  'proxy.sites': defineVerb({ needs: { vmid: field.aVmid }, may: {}, run: proxySites }),
  'proxy.reach': defineVerb({
    needs: { ...domainFields, address: anIpv4, port: field.aPort },
    may: {},
    run: proxyReach,
  }),
  'proxy.site': defineVerb({
    needs: {
      ...domainFields,
      marker: field.aMarker,
      address: anIpv4,
      port: field.aPort,
      template: aSiteText,
      https: field.aFlag,
    },
    may: { ...siteOptions, guest: field.aVmid, owner: field.aMac },
    run: proxySite,
    probe: proxySiteProbe,
  }),
  'proxy.certificate': defineVerb({
    needs: domainFields,
    may: siteOptions,
    run: proxyCertificate,
    probe: proxyCertificateProbe,
  }),
  'proxy.remove': defineVerb({
    needs: domainFields,
    may: { mac: field.aMac, marker: field.aMarker },
    run: proxyRemove,
    probe: proxyRemoveProbe,
  }),
} satisfies Partial<AgentVerbs>;
