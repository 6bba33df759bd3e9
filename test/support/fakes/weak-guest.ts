import type { Simulator } from '../../../adapters/simulator/index.ts';

/** The demo's VM 201 is under HA without a replica, which is an alert. A story about other alerts begins with this. */
export function takeWeakGuestOutOfHa({ simulator }: { readonly simulator: Simulator }): void {
  simulator.world.state.ha.resources.delete('vm:201');
  simulator.haRound();
}
