import type { NodeProgramTransport, NodeRequest, NodeRequestLimits } from '../../../src/core/node-program/nodes.ts';
import type { Json } from '../../../src/core/plans/plan.ts';

type Ask = (request: NodeRequest, limits: NodeRequestLimits) => Promise<Json>;
export const sshOf = (ask: Ask): NodeProgramTransport => ({
  has: () => true,
  ask: (_node, request, limits = {}) => ask(request, limits),
  pull: () => new Blob([]).stream(),
  hello: () => Promise.reject(new Error('not asked')),
  close: async () => undefined,
});
