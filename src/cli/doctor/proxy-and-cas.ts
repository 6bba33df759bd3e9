import { accessSync, constants } from 'node:fs';
import type { Config } from '../../config/schema.ts';
import { explainConnectionError } from '../../core/network/explain.ts';
import { openTunnel } from '../../core/network/proxy-client.ts';
import { findProxy, hasProxyVariable, isSecureTarget } from '../../core/network/proxy-settings.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { describeFileError } from '../../core/text/file-problem.ts';
import { type DoctorCheck, failedFinding, okFinding, warningFinding } from './run-and-print.ts';

/** Says which proxy leads where, and asks it for a tunnel to each service. It sends nothing through them. */
export function networkChecks(config: Config): DoctorCheck[] {
  return [
    { about: 'proxy', look: () => proxyFindings(config) },
    { about: 'CAs', look: async () => extraCaFindings() },
  ];
}

interface Service {
  readonly name: string;
  readonly url: string | undefined;
}

function servicesBehindProxy(config: Config): Service[] {
  const services: Service[] = [
    { name: 'Slack', url: config.slack?.apiUrl },
    { name: 'Discord', url: config.discord?.apiUrl },
    ...Object.entries(config.pagers).map(([name, { url }]) => ({ name: `pager ${name}`, url })),
    { name: 'the heartbeat', url: config.deadMan?.url },
    { name: 'the audit’s webhook', url: config.audit.anchor.webhook?.url },
  ];
  if (Object.values(config.people).some(({ github }) => github))
    services.push({ name: 'GitHub', url: config.github.apiUrl });
  for (const [name, { viaProxy, urls, systems }] of Object.entries(config.clusters)) {
    if (viaProxy) services.push(...urls.map((url) => ({ name: `cluster ${name}`, url })));
    if (systems.kubernetes?.viaProxy) services.push({ name: `Kubernetes of ${name}`, url: systems.kubernetes.url });
  }
  for (const [name, { viaProxy, url }] of Object.entries(config.pbs))
    if (viaProxy) services.push({ name: `PBS ${name}`, url });
  return services;
}

async function proxyFindings(config: Config): Promise<DoctorFinding[]> {
  if (!hasProxyVariable()) return unreadVariableFindings();
  const namesByRoute = new Map<string, Set<string>>();
  const failures = new Map<string, DoctorFinding>();
  async function tryService({ name, url = '' }: Service): Promise<{ name: string; route: string } | undefined> {
    const target = URL.parse(url);
    if (!target) return undefined;
    try {
      const proxy = findProxy(target);
      if (!proxy) return { name, route: 'directly' };
      if (isSecureTarget(target)) (await openTunnel(proxy, target)).destroy();
      return { name, route: `through ${proxy.origin} (${proxy.variable})` };
    } catch (error) {
      const problem = explainConnectionError(error);
      if (!problem) throw error;
      failures.set(problem.why, failedFinding('proxy', problem.why, problem.next));
      return undefined;
    }
  }
  for (const tried of await Promise.all(servicesBehindProxy(config).map(tryService)))
    if (tried) namesByRoute.set(tried.route, (namesByRoute.get(tried.route) ?? new Set<string>()).add(tried.name));
  const routes = [...namesByRoute].map(([route, names]) => okFinding('proxy', `${route}: ${[...names].join(', ')}`));
  return [...routes, ...failures.values()];
}

function unreadVariableFindings(): DoctorFinding[] {
  if (!process.env['ALL_PROXY'] && !process.env['all_proxy']) return [];
  return [warningFinding('proxy', 'Bascule does not read ALL_PROXY, and connects directly', 'set HTTPS_PROXY')];
}

function extraCaFindings(): DoctorFinding[] {
  const file = process.env['NODE_EXTRA_CA_CERTS'];
  if (!file) return [];
  try {
    accessSync(file, constants.R_OK);
    return [];
  } catch (error) {
    return [warningFinding('CAs', describeFileError(file, error), 'correct the path in NODE_EXTRA_CA_CERTS')];
  }
}
