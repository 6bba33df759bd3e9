import { NOW } from '../../alert-state.ts';

/** A check of the network proves only its own key, and only for all that the alert was about. */

const NODES = ['ovh1', 'ovh2', 'ovh3'];
export const read = (facts: unknown) => ({ good: { at: NOW, facts } });
export const contextWith = (offline?: string) =>
  ({
    at: NOW,
    world: {
      nodes: Object.fromEntries(NODES.map((node) => [node, { online: node !== offline }])),
      limits: {
        withAgent: NODES,
        sites: NODES.map((node, index) => ({ name: 'ABC'[index], nodes: [node] })),
        systems: { ignore: [], mustAnswer: { router: '192.0.2.254' } },
      },
    },
  }) as never;
