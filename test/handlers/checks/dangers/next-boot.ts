import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import type { Danger } from '../danger.ts';

const boot = { kernel: '6.17.9-1-pve', missingModules: [{ name: 'r8125', lacksHeaders: true }], warnings: [] };

export const danger: Danger = {
  arrange: ({ around, change }) =>
    change.kind === 'node-off' && {
      nodes: { ...(around.nodes ?? fakeNodes([])), has: () => true, nextBoot: async () => boot },
    },
  said: /without r8125.*apt install proxmox-headers-6.17.9-1-pve/,
};
