import type { PackageUpdate } from '../../../src/core/node-program/node-updates.ts';
import type { Simulator } from '../simulator.ts';
import { offerPackage, packagesOf, type SimulatedPackages } from '../systems/packages.ts';
import type { DemoTrouble } from './trouble.ts';

type Switches = Pick<DemoTrouble, 'group' | 'isWell' | 'begin' | 'end'>;

function packageSwitches(
  node: string,
  isBroken: (packages: SimulatedPackages) => boolean,
  set: (packages: SimulatedPackages, isBroken: boolean, simulator: Simulator) => void,
): Switches {
  return {
    group: 'Updates',
    isWell: ({ world }) => !isBroken(packagesOf(world, node)),
    begin: (simulator) => set(packagesOf(simulator.world, node), true, simulator),
    end: (simulator) => set(packagesOf(simulator.world, node), false, simulator),
  };
}

function faultSwitches<K extends 'repositoryFault' | 'lockedBy' | 'failsOnce' | 'rebootFault'>(
  node: string,
  key: K,
  value: SimulatedPackages[K],
): Switches {
  return packageSwitches(
    node,
    (packages) => packages[key] === value,
    (packages, isBroken) => {
      if (isBroken) packages[key] = value;
      else delete packages[key];
    },
  );
}

function offerSwitches(node: string, name: string, versions: (simulator: Simulator) => Omit<PackageUpdate, 'name'>) {
  return packageSwitches(
    node,
    ({ offered }) => offered.install.some((update) => update.name === name),
    (packages, isBroken, simulator) => offerPackage(packages, { name, ...versions(simulator) }, isBroken),
  );
}

/** The fault shows at the node's next reboot. Mending it also brings a node back that it has hit. */
function rebootSwitches(node: string, fault: SimulatedPackages['rebootFault']): Switches {
  const switches = faultSwitches(node, 'rebootFault', fault);
  return {
    ...switches,
    end(simulator) {
      if (switches.isWell(simulator)) return;
      switches.end(simulator);
      simulator.mendFailedBoot(node);
    },
  };
}

export const failingUpdate = (node: string): DemoTrouble => ({
  id: 'update-fails',
  label: `Next update of ${node}`,
  breaks: 'Let it fail once',
  mends: 'It will fail once. Let it work',
  ...faultSwitches(node, 'failsOnce', 'download'),
});

export const failingBoot = (node: string): DemoTrouble => ({
  id: 'boot-fails',
  label: `Next reboot of ${node}`,
  breaks: 'Let it not come back',
  mends: 'Does not come back. Let it boot',
  ...rebootSwitches(node, 'stays-off'),
});

export const updateDemoTroubles: readonly DemoTrouble[] = [
  failingUpdate('ovh3'),
  {
    id: 'repository-down',
    label: 'Repository of ovh2',
    breaks: 'Take it down',
    mends: 'Down. Bring it back',
    ...faultSwitches('ovh2', 'repositoryFault', 'down'),
  },
  {
    id: 'subscription',
    label: 'Subscription of ovh4',
    breaks: 'Let it end',
    mends: 'Ended. Renew it',
    ...faultSwitches('ovh4', 'repositoryFault', 'subscription'),
  },
  {
    id: 'packages-changed',
    label: 'Packages for ovh2',
    breaks: 'Publish one more. A plan that waits is void',
    mends: 'One more. Withdraw it',
    ...offerSwitches('ovh2', 'curl', () => ({ from: '8.14.1-2', to: '8.14.1-3', security: true })),
  },
  {
    id: 'major-upgrade',
    label: 'Sources of ovh4',
    breaks: 'Point them at the next major version',
    mends: 'Next major version. Point them back',
    ...offerSwitches('ovh4', 'pve-manager', ({ pve }) => {
      if (pve === '8.4') return { from: '8.4.21', to: '9.2.11', security: false };
      return { from: '9.2.11', to: '10.0.1', security: false };
    }),
  },
  {
    id: 'apt-locked',
    label: 'apt on ovh2',
    breaks: 'Let somebody else use it',
    mends: 'In use. Let them finish',
    ...faultSwitches('ovh2', 'lockedBy', 'apt'),
  },
  {
    id: 'config-question',
    label: 'Config file on ovh2',
    breaks: 'Edit one that the update also changes',
    mends: 'Edited. Take that back',
    ...packageSwitches(
      'ovh2',
      ({ editedConfigs }) => editedConfigs.length > 0,
      (packages, isBroken) => {
        packages.editedConfigs = isBroken ? ['/etc/ssl/openssl.cnf'] : [];
      },
    ),
  },
  {
    id: 'boot-full',
    label: '/boot of ovh2',
    breaks: 'Fill it with old kernels',
    mends: 'Full. Remove them',
    ...packageSwitches(
      'ovh2',
      ({ isBootFull }) => isBootFull,
      (packages, isBroken) => {
        packages.isBootFull = isBroken;
      },
    ),
  },
  failingBoot('ovh3'),
  {
    id: 'boot-without-network',
    label: 'Next reboot of ovh2',
    breaks: 'Let it come back without network',
    mends: 'No network after it. Repair that',
    ...rebootSwitches('ovh2', 'no-network'),
  },
];
