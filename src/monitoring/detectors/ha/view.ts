import { z } from 'zod';
import type { Observation } from '../../../core/alerts/news.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import type { HaPlacement } from '../../../core/ha/ha.ts';
import { haArmingFrom, haPlacementsFrom } from '../../../core/ha/ha-config.ts';
import type { HaView } from '../../../core/ha/ha-moves.ts';
import {
  HaGroupsAnswer,
  HaResourcesAnswer,
  HaRulesAnswer,
  HaSchedulerField,
} from '../../../core/pve/answers/ha-config.ts';
import type { HaMemory, NodeMemory } from './memory.ts';

/** Collects what src/core/ha/ha-moves.ts needs. HA's configuration is read only while a node is away or has lost changes. */

const SCHEMAS = {
  '/cluster/ha/rules': HaRulesAnswer,
  '/cluster/ha/groups': HaGroupsAnswer,
  // The status of HA repeats all that an ordinary resource says, so only the others are stored.
  '/cluster/ha/resources': HaResourcesAnswer.transform((rows) =>
    rows.filter((row) => row.unknownField !== undefined || row['auto-rebalance'] !== undefined),
  ),
  '/cluster/options': z.object({ crs: HaSchedulerField }).transform(({ crs }) => crs),
};
type ConfigEndpoint = keyof typeof SCHEMAS;

export const isHaConfigEndpoint = (endpoint: string): endpoint is ConfigEndpoint => Object.hasOwn(SCHEMAS, endpoint);

const ASK_EVERY = 30;
/** An answer outlasts a few failed reads, so that one lost request does not reword an alert. */
const TRUSTED_FOR = 2 * MINUTE;

const isAway = ({ online, open, cutSince }: NodeMemory): boolean =>
  online === false || cutSince !== undefined || open?.kind === 'node-lost';

const needsConfig = ({ nodes, aftermath = {} }: HaMemory): boolean =>
  Object.keys(aftermath).length > 0 || Object.values(nodes).some(isAway);

/** Each version answers the other's endpoint with an error. Only the status of Proxmox VE 9 has arming or `failback`. */
function endpointsInUse(memory: HaMemory): readonly ConfigEndpoint[] {
  const services = Object.values(memory.services);
  if (services.length === 0) return [];
  const endpoints: ConfigEndpoint[] = ['/cluster/ha/resources', '/cluster/options'];
  if (memory.armedState || services.some(({ failback }) => failback !== undefined)) endpoints.push('/cluster/ha/rules');
  if (services.some(({ group }) => group !== undefined)) endpoints.push('/cluster/ha/groups');
  return endpoints;
}

export function haConfigToAsk(memory: HaMemory, at: number, isNeeded = needsConfig(memory)): string[] {
  if (!isNeeded) return [];
  return endpointsInUse(memory).filter(
    (endpoint) => Math.abs(at - (memory.config?.[endpoint]?.askedAt ?? 0)) >= ASK_EVERY,
  );
}

/** This runs for every answer about the cluster. A node without quorum is not trusted, since its files may be old. */
export function seeHaConfig(memory: HaMemory, { endpoint, at, data }: Observation, isTrusted: boolean): void {
  for (const entry of Object.values(memory.config ?? {})) {
    if (Math.abs(at - (entry.readAt ?? 0)) > TRUSTED_FOR && !needsConfig(memory)) delete entry.answer;
  }
  if (!isHaConfigEndpoint(endpoint)) return;
  const before = memory.config?.[endpoint];
  const isRecent = Math.abs(at - (before?.readAt ?? 0)) <= TRUSTED_FOR;
  let entry: object | undefined = isRecent ? before : undefined;
  if (isTrusted) entry = { readAt: at, answer: SCHEMAS[endpoint].safeParse(data).data };
  memory.config = { ...memory.config, [endpoint]: { ...entry, askedAt: at } };
}

/** It takes time in proportion to the number of services, so callers make one view for all their guests. */
export function haViewOf(memory: HaMemory): HaView {
  const nodes = Object.entries(memory.nodes);
  const isAvailable = (node: NodeMemory) =>
    (node.state ?? 'online') === 'online' &&
    node.mode !== 'maintenance' &&
    node.online !== false &&
    (node.open?.kind !== 'node-lost' || node.open.up !== undefined);
  return {
    services: Object.entries(memory.services).map(([sid, { node, crm, state, request }]) => ({
      sid,
      node,
      state,
      crmState: crm,
      requested: request,
    })),
    placements: placementsOf(memory),
    available: nodes
      .filter(([, node]) => isAvailable(node))
      .map(([name]) => name)
      .sort(),
    maintenanceOrigins: new Map(Object.entries(memory.maintenanceOrigins ?? {})),
    arming: haArmingFrom(memory.disarm ? 'disarmed' : memory.armedState, memory.disarm?.mode),
  };
}

function placementsOf(memory: HaMemory): readonly HaPlacement[] {
  const { config = {} } = memory;
  if (endpointsInUse(memory).some((endpoint) => endpoint !== '/cluster/options' && !config[endpoint]?.answer))
    return [];
  const configured = new Map(config['/cluster/ha/resources']?.answer?.map((row) => [row.sid, row]));
  const resources = Object.entries(memory.services).map(([sid, { group, failback, autoRebalance }]) => {
    const row = configured.get(sid);
    return { ...row, sid, group, failback, 'auto-rebalance': autoRebalance ?? row?.['auto-rebalance'] };
  });
  const rules = config['/cluster/ha/rules']?.answer ?? [];
  const groups = config['/cluster/ha/groups']?.answer ?? [];
  return haPlacementsFrom(
    { resources, rules, groups, nodes: Object.keys(memory.nodes) },
    config['/cluster/options']?.answer,
  );
}
