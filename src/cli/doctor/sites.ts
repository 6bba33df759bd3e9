import { probeAddress } from '../../../adapters/sites/index.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import {
  addressAnswerSchema,
  proxyAnswerSchema,
  SITES_QUESTION,
  type WebVisit,
} from '../../core/systems/web-probes.ts';
import { countOf, listFirstNames } from '../../core/text/format.ts';
import { hasVisitFailed, wasSiteVisited } from '../../monitoring/systems/web/memory.ts';
import { type DoctorCheck, okFinding, warningFinding } from './run-and-print.ts';
import { withCluster, withNodes } from './with-cluster.ts';

/**
 * Checks that monitoring can ask the sites. A site that is down is only a warning, since the bot works all the
 * same.
 */
export function siteChecks(cluster: string, entry: ClusterConfig, config: Config): DoctorCheck[] {
  if (!entry.watch.enabled) return [];
  const addresses = Object.entries(entry.systems.web).map(([name, site]): DoctorCheck => {
    const about = `${cluster}: site ${name}`;
    const address = typeof site === 'string' ? site : site.address;
    return { about, look: async () => [await addressFinding(about, address)] };
  });
  return [...proxyChecks(cluster, entry, config), ...addresses];
}

const FAILURES: Readonly<Record<NonNullable<WebVisit['failure']>, string>> = {
  refused: 'refuses the connection',
  silent: 'does not answer',
  closed: 'closes the connection without an answer',
  unreachable: 'cannot be reached',
  unresolved: 'has a name that is not found',
  handshake: 'does not agree on TLS',
};

function describeVisit({ failure, status }: Pick<WebVisit, 'failure' | 'status'>): string {
  if (failure) return FAILURES[failure];
  if (status === undefined) return 'takes connections';
  return `answers ${status}`;
}

async function addressFinding(about: string, address: string): Promise<DoctorFinding> {
  const visit = addressAnswerSchema.parse(await probeAddress(address));
  const says = `${visit.address} ${describeVisit(visit)}`;
  if (!hasVisitFailed(visit)) return okFinding(about, says);
  return warningFinding(about, says, 'check its address in systems.web, and that this machine may reach it');
}

function proxyChecks(cluster: string, entry: ClusterConfig, config: Config): DoctorCheck[] {
  const { shell, house } = entry;
  if (!house.proxy) return [];
  const { vmid } = house.proxy;
  const about = `${cluster}: sites of the proxy`;
  const notMonitored = (why: string, remedy: string) => [
    warningFinding(about, `they are not monitored: ${why}`, remedy),
  ];
  const look = () =>
    withCluster({ ...config, clusters: { [cluster]: entry } }, async (connection) => {
      const proxy = (await connection.reader().guests()).find((guest) => guest.vmid === vmid);
      if (!proxy) return notMonitored(`the token sees no guest ${vmid}`, 'check house.proxy.vmid');
      if (proxy.status !== 'running') return notMonitored(`${vmid} does not run`, 'start it');
      if (!shell?.nodes[proxy.node])
        return notMonitored(`the bot has no node account on ${proxy.node}`, 'bascule init --ssh');
      return withNodes(cluster, shell, async (nodes) => [await proxyFinding(about, proxy, nodes)]);
    });
  return [{ about, look }];
}

async function proxyFinding(about: string, { vmid, node }: { vmid: number; node: string }, nodes: NodeReader) {
  const answer = (await nodes.systemFacts(node, { [SITES_QUESTION]: { vmid, guests: false } }))[SITES_QUESTION];
  if (answer?.state !== 'ok') {
    const remedy = `check that ${node} allows ${vmid}, and that nginx, bash and openssl are in it`;
    return warningFinding(about, `they are not monitored: ${answer?.why ?? `${node} gave no answer`}`, remedy);
  }
  const { valid, runs, sites } = proxyAnswerSchema.parse(answer.facts);
  if (!valid)
    return warningFinding(about, 'nginx refuses its configuration', `on ${node}: pct exec ${vmid} -- nginx -t`);
  if (!runs)
    return warningFinding(about, 'nginx does not run', `on ${node}: pct exec ${vmid} -- systemctl start nginx`);
  const down = sites.filter(hasVisitFailed).map(({ name }) => name);
  if (down.length > 0)
    return warningFinding(about, `down: ${listFirstNames(down, 5)}`, 'type system show web in the chat');
  return okFinding(
    about,
    `${sites.filter(wasSiteVisited).length} of ${countOf(sites.length, 'site')} asked, none is down`,
  );
}
