import { buffer } from 'node:stream/consumers';
import type { Simulator } from '../../../adapters/simulator/index.ts';
import { readNodeResult } from '../../../adapters/ssh/answer.ts';
import { fail } from '../../../src/core/failure.ts';
import type { NodeProgramInfo, NodeProgramTransport } from '../../../src/core/node-program/nodes.ts';

/** The programs on the nodes, without SSH between: a real connection waits real seconds, which are days here. */
export function nodePrograms(simulator: Simulator, isCutOff = () => false): NodeProgramTransport {
  const ask: NodeProgramTransport['ask'] = async (node, request, _limits, archive) => {
    const notAsked = (why: string) =>
      fail('unavailable', { what: `${node} was not asked`, why, next: 'wait', sent: 'no' });
    if (!simulator.world.node(node).powered) notAsked('it is off');
    if (isCutOff()) notAsked('no answer in time');
    const text = Buffer.from(JSON.stringify({ v: 1, ...request }));
    const input = archive ? [Buffer.from(`+${text.length}\n`), text, await buffer(archive)] : [text];
    const { code, stdout } = await simulator.nodeProgram(node).answer(Buffer.concat(input));
    const { verb, id } = request;
    return readNodeResult(
      { stdout: Buffer.from(stdout), stderr: '', end: 'closed', code },
      { node, verb, id, changes: false },
    );
  };
  return {
    has: (node) => simulator.nodes.includes(node),
    ask,
    pull() {
      throw new Error('nobody here fetches files');
    },
    hello: async (node) =>
      (await ask(node, { verb: 'hello', mode: 'run', id: 'hello', args: {} })) as unknown as NodeProgramInfo,
    close: async () => undefined,
  };
}

/** The same for a cluster that names the nodes of `outside` as its copy hosts. */
export function withCopyHosts(own: NodeProgramTransport, outside: Simulator | undefined): NodeProgramTransport {
  if (!outside) return own;
  const other = nodePrograms(outside);
  const of = (node: string) => (other.has(node) ? other : own);
  return {
    ...own,
    has: (node) => of(node).has(node),
    ask: (node, ...rest) => of(node).ask(node, ...rest),
    hello: (node) => of(node).hello(node),
  };
}
