import { runsPve93 } from '../cluster/versions.ts';
import { badParameters, type RouteCall, serverError } from './call.ts';

/** Why `next-id` with `enforce` keeps this number from a new guest. Nodes before 9.3 enforce nothing. */
function objectionTo({ state, node, world }: RouteCall, vmid: number): string | undefined {
  const { lower = 100, upper = 1_000_000, enforce, unique } = state.options['next-id'] ?? {};
  if (!enforce || !runsPve93(node)) return undefined;
  if (vmid < lower) return `guest ID ${vmid} is below the lower boundary ${lower} of the next-id range`;
  if (vmid >= upper) return `guest ID ${vmid} is not below the upper boundary ${upper} of the next-id range`;
  return unique && world.reports.formerVmids.has(vmid) ? `guest ID ${vmid} was used before` : undefined;
}

/** Every call that creates a guest asks this first. */
export function beforeCreation(call: RouteCall, vmid: number): void {
  const objection = objectionTo(call, vmid);
  if (objection) throw serverError(objection);
  call.world.reports.beforeCreation(vmid);
}

/** The answer is text although the schema says integer. */
export function nextId(call: RouteCall): string {
  const { params, state, world, node } = call;
  if (params.vmid !== undefined) {
    const taken = runsPve93(node) ? `guest ID ${params.vmid} is already in use` : `VM ${params.vmid} already exists`;
    const objection = state.guests.has(Number(params.vmid)) ? taken : objectionTo(call, Number(params.vmid));
    if (objection) throw badParameters({ vmid: objection });
    return params.vmid;
  }
  const { lower = world.nextIdFrom, upper = 1_000_000, unique } = state.options['next-id'] ?? {};
  for (let id = lower; id < upper; id++)
    if (!state.guests.has(id) && !(unique && runsPve93(node) && world.reports.formerVmids.has(id))) return String(id);
  throw serverError(`unable to get any free VMID in range [${lower}, ${upper}]`);
}
