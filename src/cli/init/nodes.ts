import { X509Certificate } from 'node:crypto';
import type { Trust } from '../../../adapters/proxmox/tls.ts';
import type { ClusterConnection } from '../../core/cluster.ts';
import { certificateOf, isLoopback } from './proxmox-server.ts';

/** What the first node knows of the cluster. It is asked with the token, over a certificate that was compared. */
export interface Found {
  /** As Proxmox calls the cluster, or the only node. */
  readonly name: string;
  readonly zone: string | undefined;
  readonly urls: readonly string[];
  /** How the bot knows all of them again. */
  readonly trust: Trust;
  /** Nodes that the bot cannot ask by themselves, each with the reason in words. */
  readonly without: readonly string[];
}

interface Row {
  readonly type?: string;
  readonly name?: string;
  readonly ip?: string;
  readonly online?: number;
  readonly local?: number;
}

/** `/nodes/N/certificates/info`: the cluster's authority, and what the node has. */
interface Shown {
  readonly filename?: string;
  readonly fingerprint?: string;
  readonly pem?: string;
  readonly san?: readonly string[];
}

/** The addresses at which a node proves to be itself, by what proves it. */
interface Reached {
  readonly node: string;
  /** An authority that every machine knows. */
  readonly known?: string;
  /** The cluster's own authority. */
  readonly signed?: string;
  readonly pinned?: { readonly url: string; readonly fingerprint: string };
  readonly problem?: string;
}

/** `trust` is how the first node was known: with fingerprints, a person has compared one. */
export async function findNodes(connection: ClusterConnection, url: string, trust: Trust): Promise<Found> {
  const rows = ((await connection.look('/cluster/status')).data ?? []) as readonly Row[];
  const nodes = rows.filter(({ type }) => type === 'node');
  const here = nodes.find(({ local }) => Number(local) === 1);
  const time = here && (await connection.look(`/nodes/${here.name ?? 'localhost'}/time`));
  const authority = here?.name ? authorityIn(await certificates(connection, here.name)) : undefined;
  const reached = await Promise.all([
    reach([url, ...(here?.ip ? [beside(url, here.ip)] : [])], here?.name ?? url, authority, trust.fingerprints?.[0]),
    ...nodes.filter((node) => node !== here).map((node) => otherNode(connection, node, new URL(url), authority)),
  ]);
  return {
    name: rows.find(({ type }) => type === 'cluster')?.name ?? here?.name ?? 'home',
    zone: (time?.data as { timezone?: string } | undefined)?.timezone,
    ...waysTo(reached, authority, trust),
  };
}

/**
 * A fingerprint is another one after each renewal, and the bot would then see nothing: an authority is better, even where
 * it does not know every node.
 */
function waysTo(reached: readonly Reached[], authority: string | undefined, first: Trust) {
  const by = (key: 'known' | 'signed') => reached.flatMap((one) => one[key] ?? []);
  const pinned = first.fingerprints ? reached.flatMap((one) => one.pinned ?? []) : [];
  const ways: readonly { readonly urls: readonly string[]; readonly trust: Trust }[] = [
    { urls: by('known'), trust: {} },
    { urls: by('signed'), trust: authority === undefined ? {} : { ca: authority } },
    {
      urls: pinned.map(({ url }) => url),
      trust: { fingerprints: [...new Set(pinned.map(({ fingerprint }) => fingerprint))] },
    },
  ];
  const most = Math.max(...ways.map(({ urls }) => urls.length));
  if (most === 0) throw new Error(reached.find(({ problem }) => problem)?.problem ?? 'No node shows its certificate.');
  // Two are enough for when one is down.
  const way = ways.find(({ urls }) => urls.length >= Math.min(2, most))!;
  const left = reached.filter(({ known, signed, pinned: pin }) =>
    [known, signed, pin?.url].every((url) => url === undefined || !way.urls.includes(url)),
  );
  const problems = left.map(
    ({ node, problem }) =>
      problem ?? `${node}: its certificate is of another kind than those of the others, so the bot does not ask it.`,
  );
  return { ...way, without: [...new Set(problems)] };
}

async function otherNode(
  connection: ClusterConnection,
  { name = 'A node', ip, online }: Row,
  first: URL,
  authority: string | undefined,
): Promise<Reached> {
  const without = (problem: string): Reached => ({ node: name, problem });
  if (!ip) return without(`${name}: the cluster names no address.`);
  if (Number(online) === 0) return without(`${name} is unreachable now.`);
  const url = beside(first.origin, ip);
  // Through a tunnel only the one node is there: the addresses of the others are those of another network.
  if (isLoopback(first.origin) && !isLoopback(url))
    return without(`${first.hostname} leads to one node only, so the bot cannot ask the others when that one is down.`);
  const shown = certificateIn(await certificates(connection, name));
  if (!shown?.fingerprint) return without(`${name}: its certificate could not be read.`);
  // Public authorities sign names, and the cluster tells only the address.
  const names = (shown.san ?? []).filter((san) => /[a-z].*\./i.test(san) && !san.includes('*'));
  return reach([url, ...names.map((san) => beside(first.origin, san))], name, authority, shown.fingerprint);
}

/** `expected`: the fingerprint that the node has. Another machine at one of its addresses is not it. */
async function reach(
  urls: readonly string[],
  node: string,
  authority: string | undefined,
  expected: string | undefined,
): Promise<Reached> {
  let found: Reached = { node };
  let problem: string | undefined;
  for (const url of urls) {
    try {
      const { fingerprint, isKnown } = await certificateOf(url);
      if (expected !== undefined && fingerprint !== expected) {
        problem ??= `${node}: ${url} shows another certificate than the node has.`;
        continue;
      }
      const isSigned = authority !== undefined && (await certificateOf(url, authority)).isKnown;
      found = {
        pinned: { url, fingerprint },
        ...(isKnown && { known: url }),
        ...(isSigned && { signed: url }),
        ...found,
      };
      if (isKnown || isSigned) return found;
    } catch (error) {
      problem ??= `${node}: ${(error as Error).message}`;
    }
  }
  return found.pinned || problem === undefined ? found : { node, problem };
}

/** The same port on another host. */
const beside = (url: string, host: string): string =>
  `https://${host.includes(':') ? `[${host}]` : host}:${new URL(url).port || 443}`;

async function certificates(connection: ClusterConnection, node: string): Promise<readonly Shown[]> {
  const { data } = await connection.look(`/nodes/${node}/certificates/info`);
  return Array.isArray(data) ? (data as Shown[]) : [];
}

/** A certificate of one's own wins over that of the cluster, as in pveproxy. */
function certificateIn(list: readonly Shown[]): Shown | undefined {
  const named = (file: string) => list.find(({ filename }) => filename === file);
  const shown = named('pveproxy-ssl.pem') ?? named('pve-ssl.pem');
  return shown && { ...shown, ...(shown.fingerprint && { fingerprint: shown.fingerprint.toUpperCase() }) };
}

/** It signs the certificates of all nodes, and is good for ten years. */
function authorityIn(list: readonly Shown[]): string | undefined {
  const pem = list.find(({ filename }) => filename === 'pve-root-ca.pem')?.pem;
  if (pem === undefined) return undefined;
  try {
    return new X509Certificate(pem).ca ? pem : undefined;
  } catch {
    // Something else stands in the file: the fingerprints are left.
    return undefined;
  }
}
