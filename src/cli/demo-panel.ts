import type { Simulator } from '../../adapters/simulator/index.ts';
import { NEW_DEMO_VM, newVmDiskTrouble } from '../../adapters/simulator/troubles/space.ts';
import { demoTroubles } from '../../adapters/simulator/troubles.ts';
import type { DemoPanel, DemoSwitch } from '../core/chat/chat.ts';

/**
 * The switches beside the chat break things in the cluster and on GitHub. Their state is read from the simulated
 * world.
 */
export function demoPanel(
  simulator: Simulator,
  siteTroubles = demoTroubles,
  more: typeof demoTroubles = [],
): DemoPanel {
  const { github, world } = simulator;
  const [firstKey = '', secondKey = ''] = github.keys('alice');
  const powerSwitches = (): DemoSwitch[] =>
    simulator.nodes.map((id) => {
      const on = world.node(id).powered;
      return { id, group: 'Power', label: id, on, hint: on ? 'Turn it off' : 'Off. Turn it on again' };
    });
  const troubles = () =>
    siteTroubles === demoTroubles && world.guest(NEW_DEMO_VM)?.config['scsi0']
      ? [...more, ...siteTroubles, newVmDiskTrouble]
      : [...more, ...siteTroubles];
  const troubleSwitches = (): DemoSwitch[] =>
    troubles().map(({ id, group, label, breaks, mends, isWell }) => {
      const on = isWell(simulator);
      return { id, group, label, on, hint: on ? breaks : mends };
    });
  const keySwitch = (): DemoSwitch => {
    const on = github.keys('alice').includes(secondKey);
    const hint = on ? 'Remove it from GitHub' : 'Removed. Add it to GitHub again';
    return { id: 'key', group: 'SSH keys', label: 'Alice’s second key', on, hint };
  };
  return {
    title: 'Break something',
    switches: async () => [...powerSwitches(), ...troubleSwitches(), keySwitch()],
    async flip(id, on) {
      const trouble = troubles().find((candidate) => candidate.id === id);
      if (trouble && on) trouble.end(simulator);
      else if (trouble) trouble.begin(simulator);
      else if (id === 'key') github.setKeys('alice', on ? [firstKey, secondKey] : [firstKey]);
      else if (on) await simulator.plug(id);
      else await simulator.unplug(id);
    },
  };
}
