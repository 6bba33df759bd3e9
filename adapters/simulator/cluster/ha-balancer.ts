import { haOnlineNodes, preferredHaNodes } from './ha-placement.ts';
import type { World } from './world.ts';

const DEFAULT_HOLD_ROUNDS = 3;

/**
 * The load balancer of Proxmox VE 9.2. It moves one running guest at a time among its nodes of the highest priority,
 * whatever `failback` says. The load of a node is here the number of its running guests.
 */
export class SimulatedHaBalancer {
  readonly #world: World;
  #unevenRounds = 0;

  constructor(world: World) {
    this.#world = world;
  }

  round(): void {
    const { options, ha } = this.#world.state;
    const { crs } = options;
    if (!crs?.['ha-auto-rebalance'] || (crs.ha !== 'static' && crs.ha !== 'dynamic')) return;
    if (Object.values(ha.manager.services).some(({ target, wanted }) => target ?? wanted)) return;
    const loads = haOnlineNodes(this.#world).map((node) => this.#load(node));
    this.#unevenRounds = Math.max(...loads) - Math.min(...loads) > 1 ? this.#unevenRounds + 1 : 0;
    if (this.#unevenRounds < (crs['ha-auto-rebalance-hold-duration'] ?? DEFAULT_HOLD_ROUNDS)) return;
    this.#unevenRounds = 0;
    const [best] = this.#possibleMoves().sort((a, b) => b.difference - a.difference);
    if (best && best.difference > 1) best.service.wanted = best.target;
  }

  #load(name: string): number {
    return [...this.#world.state.guests.values()].filter(({ node, running }) => node === name && running).length;
  }

  #possibleMoves() {
    const { resources, manager } = this.#world.state.ha;
    return [...resources.values()].flatMap((resource) => {
      const service = manager.services[resource.sid];
      if (service?.state !== 'started' || resource['auto-rebalance'] === 0) return [];
      return preferredHaNodes(this.#world, resource).map((target) => ({
        service,
        target,
        difference: this.#load(service.node) - this.#load(target),
      }));
    });
  }
}
