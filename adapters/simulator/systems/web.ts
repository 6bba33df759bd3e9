import { readdirSync, readFileSync } from 'node:fs';
import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import type { NodeAnswer } from '../../../src/core/systems/systems.ts';
import { agentAllows } from '../cluster/guest-agents.ts';
import { ipv4OfGuest } from '../cluster/guest-ipv4.ts';
import type { SimulatedGuest } from '../cluster/state.ts';
import type { World } from '../cluster/world.ts';
import { hostPath, lstatOf } from '../disks/tree.ts';
import type { ProgramConfig, ProgramState } from '../node-program/call.ts';
import { directiveValues, serverNames } from '../node-program/nginx.ts';
import { mayTouch } from '../node-program/vmid-ranges.ts';
import type { FactsQuestions } from './question.ts';

/**
 * This file simulates the proxy's sites. Nothing is connected to: each answer follows from the state of the guest
 * behind the site.
 */

export interface SimulatedSite {
  readonly name: string;
  readonly address: string;
  readonly port: number;
  readonly tls: boolean;
  readonly hasPassword?: boolean;
}

/** What a test or a switch says of one site. Times are epoch seconds. */
interface SiteState {
  hangs?: boolean;
  /** The end of the certificate that nginx serves, and of the one in its file. */
  servedEnds?: number;
  fileEnds?: number;
}

export const webStateOf = cachePerObject((_: World) => ({
  /** The sites that exist besides those that `proxy add` has written into the container. */
  byHand: [] as SimulatedSite[],
  states: new Map<string, SiteState>(),
  nginxRuns: true,
}));

export function siteState(world: World, name: string): SiteState {
  const { states } = webStateOf(world);
  const state = states.get(name) ?? {};
  states.set(name, state);
  return state;
}

/** A site that somebody made by hand, with https, for the container of that number. */
export function addSite(world: World, name: string, vmid: number): void {
  const { byHand } = webStateOf(world);
  if (!byHand.some((site) => site.name === name)) byHand.push({ name, address: `10.1.0.${vmid}`, port: 80, tls: true });
}

/** Adds the sites of the demo. */
export function addSites(world: World): void {
  addSite(world, 'query.example.org', 102);
  addSite(world, 'nutrition.example.org', 103);
  addSite(world, 'metabase.example.org', 110);
}

const SITES_FOLDER = 'etc/nginx/conf.d';

function publishedSites({ disks }: ProgramState, proxy: SimulatedGuest): SimulatedSite[] {
  const root = disks.root(proxy).live();
  if (!lstatOf(root, SITES_FOLDER)?.isDirectory()) return [];
  const files = readdirSync(hostPath(root, SITES_FOLDER), { withFileTypes: true });
  return files
    .filter((file) => file.isFile() && file.name.endsWith('.conf'))
    .flatMap((file) => {
      const text = readFileSync(hostPath(root, `${SITES_FOLDER}/${file.name}`), 'latin1');
      const name = serverNames(text).find((each) => /^[a-z0-9]/.test(each));
      const [, address, port = 80] = /proxy_pass\s+http:\/\/([\d.]+)(?::(\d+))?/.exec(text) ?? [];
      if (!name || !address) return [];
      const hasPassword = directiveValues(text, 'auth_basic').some((realm) => realm !== 'off');
      return [{ name, address, port: Number(port), tls: /ssl_certificate\s/.test(text), hasPassword }];
    });
}

const guestsAt = (world: World, address: string): SimulatedGuest[] =>
  [...world.state.guests.values()].filter((guest) =>
    guest.kind === 'qemu'
      ? ipv4OfGuest(world, guest).includes(address)
      : String(guest.config['net0']).includes(`ip=${address}/`),
  );

/** A restart in a guest ends the hang of its sites. That of nginx in a guest which serves no site is the proxy's. */
export function reviveSitesOf(agent: ProgramState, guest: SimulatedGuest, unit: string): void {
  const { world } = agent;
  const containers = [...world.state.guests.values()].filter(({ kind }) => kind === 'lxc');
  const sites = [...webStateOf(world).byHand];
  // Reading a container's files makes its disk, so they are only searched for a site that is not known otherwise.
  const hanging = [...webStateOf(world).states].filter(([, { hangs }]) => hangs);
  if (hanging.some(([name]) => !sites.some((site) => site.name === name)))
    sites.push(...containers.flatMap((proxy) => publishedSites(agent, proxy)));
  const own = sites.filter(({ address }) => guestsAt(world, address).includes(guest));
  for (const { name } of own) siteState(world, name).hangs = false;
  if (unit === 'nginx' && own.length === 0) webStateOf(world).nginxRuns = true;
}

function siteFacts(agent: ProgramState, { name, address, port, tls, hasPassword }: SimulatedSite): object {
  const { world } = agent;
  const usualEnd = (Math.floor(agent.now() / (30 * DAY)) + 3) * 30 * DAY;
  const { hangs, servedEnds = usualEnd, fileEnds = servedEnds } = siteState(world, name);
  const iso = (at: number) => new Date(toMs(at)).toISOString();
  const certificate = { starts: iso(servedEnds - 90 * DAY), ends: iso(servedEnds) };
  const upstream = { address, port, reach: reachOf(agent, address, port) };
  const site = tls ? { name, tls, fileEnds: iso(fileEnds), upstream } : { name, tls, upstream };
  if (!webStateOf(world).nginxRuns) return { ...site, failure: 'refused' };
  const served = tls ? { ...site, certificate } : site;
  if (hasPassword) return { ...served, status: 401 };
  if (upstream.reach !== 'open') return { ...served, status: 502 };
  // The guest is only tried where the site fails.
  if (hangs) return { ...served, failure: 'silent' };
  return { ...served, status: 200, upstream: { address, port } };
}

function reachOf({ world, node, outside }: ProgramState, address: string, port: number): string {
  const isReachable = (guest: SimulatedGuest) =>
    world.node(guest.node).powered && world.node(guest.node).side === world.node(node).side;
  const guests = guestsAt(world, address);
  // A machine outside the cluster.
  if (guests.length === 0 && outside.open(address, port)) return 'open';
  if (!guests.some((guest) => guest.running && isReachable(guest))) return 'unreachable';
  return outside.open(address, port) ? 'open' : 'refused';
}

function answer(agent: ProgramState, fields: Readonly<Record<string, unknown>>, config: ProgramConfig): NodeAnswer {
  const { world } = agent;
  const vmid = Number(fields['vmid']);
  const isAllowed = (id: number) => mayTouch(config, id);
  if (!isAllowed(vmid))
    return {
      state: 'failed',
      why: 'this node does not allow the proxy: add its number to vmids in /etc/bascule-node.json',
    };
  const proxy = world.guest(vmid);
  if (proxy?.kind !== 'lxc' || proxy.node !== agent.node) return { state: 'absent', why: 'it is not on this node' };
  if (!proxy.running) return { state: 'failed', why: 'the proxy does not run' };
  const sites = [...webStateOf(world).byHand, ...publishedSites(agent, proxy)];
  const owners = ({ address }: SimulatedSite) => [
    address,
    guestsAt(world, address)
      .map((guest) => guest.vmid)
      .filter(isAllowed),
  ];
  const facts: Record<string, unknown> = {
    vmid,
    valid: true,
    runs: webStateOf(world).nginxRuns,
    sites: sites.map((site) => siteFacts(agent, site)),
    skipped: [],
  };
  if (fields['guests']) facts.guests = Object.fromEntries(sites.map(owners));
  return { state: 'ok', facts };
}

function vmAddresses(
  { world, node }: ProgramState,
  fields: Readonly<Record<string, unknown>>,
  config: ProgramConfig,
): NodeAnswer {
  const vmid = Number(fields['vmid']);
  if (!mayTouch(config, vmid))
    return {
      state: 'failed',
      why: `this node does not allow guest ${vmid}: add it to vmids in /etc/bascule-node.json`,
    };
  const vm = world.guest(vmid);
  if (vm?.kind !== 'qemu' || vm.node !== node) return { state: 'absent', why: 'it is not on this node' };
  if (vm.config.agent === undefined) return { state: 'absent', why: 'it has no guest agent' };
  if (!vm.running || vm.isAgentSilent) return { state: 'failed', why: 'qm failed: QEMU guest agent is not running' };
  if (!agentAllows(vm, 'network-get-interfaces'))
    return { state: 'failed', why: 'its guest agent refuses to tell its addresses (guest-network-get-interfaces)' };
  return { state: 'ok', facts: { addresses: vm.agentAddresses ?? ipv4OfGuest(world, vm) } };
}

export const webQuestions: FactsQuestions = {
  vmaddresses: { answer: vmAddresses },
  sites: { answer },
};
