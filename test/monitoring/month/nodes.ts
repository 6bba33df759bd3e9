import type { Simulator } from '../../../adapters/simulator/index.ts';
import { readNodeResult } from '../../../adapters/ssh/answer.ts';
import { fail } from '../../../src/core/failure.ts';
import type { NodeProgramTransport } from '../../../src/core/nodes.ts';

/** The programs on the nodes, without SSH between: a real connection waits real seconds, which are days here. */
export function nodePrograms(simulator: Simulator): NodeProgramTransport {
  const unused = () => {
    throw new Error('monitoring only asks');
  };
  return {
    has: (node) => simulator.nodes.includes(node),
    async ask(node, request) {
      if (!simulator.world.node(node).powered)
        fail('unavailable', { what: `${node} was not asked`, why: 'it is off', next: 'wait', sent: 'no' });
      const { code, stdout } = await simulator.agent(node).answer(Buffer.from(JSON.stringify({ v: 1, ...request })));
      const { verb, id } = request;
      return readNodeResult(
        { stdout: Buffer.from(stdout), stderr: '', end: 'closed', code },
        { node, verb, id, changes: false },
      );
    },
    pull: unused,
    hello: unused,
    close: async () => undefined,
  };
}
