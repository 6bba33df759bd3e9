import { isApiCall, type Plan } from '../../../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';
import { type Around, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { typed } from '../../../support/commands/command-cases.ts';
import { type FakeGuest, type FakeWorld, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { all, type Given, guest, world } from '../../../support/commands/scenario.ts';
import { changeGuest, SET_PRIVILEGES } from '../../checks/danger.ts';

const RIGHTS = 'VM.Audit VM.Allocate VM.Config.Options VM.Config.Network SDN.Use Pool.Audit Pool.Allocate'.split(' ');
export const without =
  (right: string, path = '/'): Given =>
  ({ world }) => {
    world.permissions[path] = RIGHTS.filter((other) => other !== right);
  };
export const setting =
  (key: string, now: string | undefined, next?: string): Given =>
  ({ world }) => {
    world.settings = { 103: { ...world.settings?.[103], [key]: { now, next } } };
  };
export const usual = all(typed({ vmid: '103' }), world({ permissions: { '/': RIGHTS } }));
export const UNCHANGED = { refused: 'conflict', why: /already/ };
export const PLANNED = { refused: false };
export const stopped = guest(103, { status: 'stopped' });

export const [OLD, NEW] = ['10.1.0.103', '10.1.0.240'];
export const V4 = `ip=${OLD}/24,gw=10.1.0.1`;
export function net(rest: string, bridge = 'vmbr0'): Given {
  const net0 = `name=eth0,bridge=${bridge},${rest}`;
  return all(setting('net0', net0), guest(103, { networks: parseGuestSetup({ net0 }).networks }));
}
export const moved = typed({ address: NEW });

export const CARD = 'name=eth0,bridge=vmbr0,firewall=1,gw=10.1.0.1,hwaddr=BC:24:11:00:01:03,ip=10.1.0.103/24,type=veth';

/** CT 103 runs on ovh1 with these settings, and the token may change pools. */
export function worldWith(guest: Partial<FakeGuest> = {}, more: Partial<FakeWorld> = {}, net0 = CARD): FakeWorld {
  const world = fourNodes();
  changeGuest(world, 103, { tags: [], networks: parseGuestSetup({ net0 }).networks, ...guest });
  const rights = world.permissions['/']!.filter((name) => name !== 'Sys.Modify');
  world.permissions = { '/': [...rights, ...SET_PRIVILEGES] };
  world.settings = { 103: { net0: { now: net0 }, tags: { now: guest.tags?.join(';') } } };
  return { ...world, ...more };
}

export type Options = Record<string, string>;
export const plan = (options: Options, world = worldWith(), around?: Around) =>
  planOf('set', { vmid: '103', ...options }, world, around);
export const refusal = (options: Options, world = worldWith(), around?: Around) =>
  refusalOf('set', { vmid: '103', ...options }, world, around);
export const sent = ({ steps }: Plan) => steps.map(({ call }) => isApiCall(call) && call.params);
export const codes = ({ risks }: Plan) => risks.map(({ code }) => code);
export const actions = ({ guests }: Plan) => guests?.[0]?.actions.map(({ action, risk }) => `${action} ${risk}`);
