import { join } from 'node:path';
import { addPbsBackups, storeConfigsInBackups } from '../../adapters/simulator/cluster/demo-past.ts';
import { DEMO_SCRIPTS, simulateDemoScripts } from '../../adapters/simulator/demo-scripts.ts';
import { installationWorld, siteGuest } from '../../adapters/simulator/fleet/spare.ts';
import {
  DEFAULT_PVE,
  DEMO_VM_SETTINGS,
  SITE_WORLDS,
  type Simulator,
  type SimulatorOptions,
  type WorldSpec,
  withVmSources,
} from '../../adapters/simulator/index.ts';
import { newSshKey } from '../../adapters/simulator/ssh-server.ts';
import { demoTroubles, oneHostTroubles, twoNodesTroubles, untidyTroubles } from '../../adapters/simulator/troubles.ts';
import { GIB } from '../core/basics/byte-units.ts';
import { GUEST_RULES, NODE_RULES } from '../core/site/house-rules.ts';
import { type DemoTour, fourNodesTour, oneHostTour, spareTour, twoNodesTour, untidyTour } from './demo-guide.ts';

/**
 * The demo has up to five people, with ids of the web chat. Nina and Dana have keys on GitHub too, but their accounts
 * are not linked yet.
 */
const DEMO_PEOPLE = [
  { id: 'alice', name: 'Alice', roles: ['admin'], about: 'admin', github: 'alice' },
  { id: 'oscar', name: 'Oscar', roles: ['operator'], about: 'operator', github: 'oscar' },
  { id: 'nina', name: 'Nina', roles: ['operator'], about: 'operator' },
  { id: 'dana', name: 'Dana', roles: ['requester'], about: 'requester, can only ask' },
  { id: 'vera', name: 'Vera', roles: ['viewer'], about: 'viewer, can only read' },
] as const;

export interface DemoSite {
  readonly about: string;
  readonly people: readonly (typeof DEMO_PEOPLE)[number][];
  readonly troubles: typeof demoTroubles;
  /** The node that survives the tour. */
  readonly shellOn: string;
  readonly tour: DemoTour;
  /** The bot is also connected to the Backup Server behind the storage `pbs`. */
  readonly hasBackupServer?: true;
  /** A second installation, which uses the same Backup Server. */
  spare?(pve?: SimulatorOptions['pve']): WorldSpec;
  /** What the site adds to the config, and to its cluster there. */
  readonly settings?: object;
  readonly cluster: { readonly house: object; readonly [setting: string]: unknown };
  simulate(pve?: SimulatorOptions['pve']): Partial<SimulatorOptions> & { readonly world: WorldSpec };
  prepare(simulator: Simulator): void;
}

/** `disk move` needs a storage to move to. */
function withSecondPool(world: WorldSpec): WorldSpec {
  const total = 4000 * GIB;
  return {
    ...world,
    storages: [...world.storages, { id: 'tank', type: 'zfspool', content: ['images', 'rootdir'], total }],
  };
}

const fourNodes: DemoSite = {
  about: 'Four nodes, five people',
  people: DEMO_PEOPLE,
  troubles: demoTroubles,
  shellOn: 'ovh3',
  tour: fourNodesTour,
  hasBackupServer: true,
  settings: { scripts: DEMO_SCRIPTS },
  cluster: {
    sites: { Roubaix: ['ovh1', 'ovh2'], Strasbourg: ['ovh3', 'ovh4'] },
    systems: {
      services: [
        { guests: [104], units: ['mongod'] },
        { guests: [101], units: ['nginx'] },
      ],
    },
    house: {
      ct: { replicateTo: ['ovh3', 'ovh1'] },
      vm: DEMO_VM_SETTINGS,
      rules: Object.fromEntries([...GUEST_RULES, ...NODE_RULES].map((rule) => [rule, true])),
      scripts: { base: join(import.meta.dirname, '../../adapters/simulator/demo-setup.sh') },
      units: [
        { guests: [101, 103], restart: ['nginx'], log: ['nginx'] },
        { guests: [102], restart: ['query'], log: ['query'] },
        { guests: [104], restart: ['mongod'], log: ['mongod'] },
      ],
      // In the simulator, every name below example.org leads to this address.
      proxy: {
        vmid: 101,
        template: join(import.meta.dirname, '../../adapters/simulator/demo-site.conf'),
        templates: { password: join(import.meta.dirname, '../../adapters/simulator/demo-site-password.conf') },
        upstreams: ['10.1.0.0/24'],
        addresses: ['203.0.113.10'],
      },
      ssh: { longest: 'never', jump: { node: 'ovh1', host: 'ovh1.example.org' } },
      snapshots: [{ tags: ['db'], keep: { hourly: '36h', daily: '5d' } }],
    },
  },
  simulate: (pve) => ({
    world: withSecondPool(withVmSources(SITE_WORLDS.demo(pve))),
    pbs: true,
    past: true,
    systems: true,
  }),
  prepare(simulator) {
    simulator.github.setKeys('dana', [newSshKey().public]);
    simulator.allowVms('200-299');
    simulator.allowMount({
      name: 'photos',
      source: '/tank/photos',
      path: '/srv/photos',
      readOnly: false,
      shared: false,
    });
    const staging = simulator.world.guest(200);
    if (staging) {
      staging.config.agent = '1';
      addPbsBackups(simulator.world, staging);
    }
    // These were backed up by hand. No job covers them, but they can be recovered when their node fails.
    for (const guest of [110, 120].flatMap((vmid) => simulator.world.guest(vmid) ?? []))
      addPbsBackups(simulator.world, guest);
    storeConfigsInBackups(simulator.world);
    simulateDemoScripts(simulator.world);
  },
};

const HOME_CT = { bridge: 'vmbr0', address: 'dhcp', template: 'debian-12-standard' };
const HOME_RULES = { onboot: true, backup: true };

const oneHost: DemoSite = {
  about: 'One host, one admin',
  people: DEMO_PEOPLE.slice(0, 1),
  troubles: oneHostTroubles,
  shellOn: 'pve',
  tour: oneHostTour,
  settings: { policy: { preset: 'solo' } },
  cluster: { house: { ct: { ...HOME_CT, storage: 'local-lvm' }, rules: HOME_RULES } },
  simulate: (pve) => ({ world: SITE_WORLDS['one-host'](pve) }),
  prepare: (simulator) => simulator.allowVms('100-199'),
};

const twoNodes: DemoSite = {
  about: 'Two nodes, two people',
  people: DEMO_PEOPLE.slice(0, 2),
  troubles: twoNodesTroubles,
  shellOn: 'pve1',
  tour: twoNodesTour,
  cluster: {
    house: { ct: { ...HOME_CT, replicateTo: ['pve1', 'pve2'] }, rules: { ...HOME_RULES, replication: true } },
  },
  simulate: (pve) => ({ world: SITE_WORLDS['two-nodes'](pve) }),
  prepare: oneHost.prepare,
};

const untidy: DemoSite = {
  about: 'Three nodes with awkward guests',
  people: DEMO_PEOPLE.slice(0, 3),
  troubles: untidyTroubles,
  shellOn: 'pve1',
  tour: untidyTour,
  cluster: { house: { rules: HOME_RULES } },
  simulate: (pve) => ({ world: SITE_WORLDS.untidy(pve) }),
  prepare: (simulator) => simulator.allowVms('200-299'),
};

const HOST_GUESTS = [
  siteGuest(100, 'dns', { config: { startup: 'order=1' } }),
  siteGuest(101, 'wiki'),
  siteGuest(102, 'office', { kind: 'qemu' }),
];

const hostAndSpare: DemoSite = {
  about: 'A host and its spare',
  people: DEMO_PEOPLE.slice(0, 2),
  troubles: [],
  shellOn: 'virt1',
  tour: spareTour,
  hasBackupServer: true,
  // The one channel serves both clusters.
  cluster: { house: {}, channels: [] },
  simulate: (pve = DEFAULT_PVE) => ({ world: installationWorld({ nodes: ['virt1'], guests: HOST_GUESTS }, pve) }),
  spare: (pve = DEFAULT_PVE) => installationWorld({ nodes: ['virt2'], firstAddress: 15, job: false }, pve),
  prepare: (simulator) => simulator.allowVms('100-199'),
};

/** `bascule demo --site NAME` shows one of these. */
export const DEMO_SITES = {
  'one-host': oneHost,
  'two-nodes': twoNodes,
  'four-nodes': fourNodes,
  untidy,
  spare: hostAndSpare,
} as const;
