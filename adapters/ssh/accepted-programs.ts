/** The bot uses its own node program and a few released ones. It has no branch on their versions. */

import type { Failure } from '../../src/core/failure.ts';
import type { NodeProgramInfo } from '../../src/core/node-program/nodes.ts';
import { nodeProgramVersion } from './agent/program.ts';
import { notSentFailure, type RequestSummary, safeNodeText, updateNodeAdvice } from './errors.ts';

type Program = Pick<NodeProgramInfo, 'version' | 'sha256'>;

/**
 * These released programs refuse a field that they do not know, and otherwise answer as the current one does. A change
 * for which the bot would need a branch on the version empties this list.
 */
const SAME_PROTOCOL: readonly Program[] = [
  { version: '1.18.0', sha256: 'e7cb2773fe22f200839f6f5638429dd6fb2312dcd943ada85bf4842548902449' },
  { version: '1.19.0', sha256: '93e49a362cd4fcc3c4c622b70a2bc7df88a9bd92647a943e6c144cdae687acc6' },
  { version: '1.20.0', sha256: 'fc85c7592ee044c4a3c9931e640838fe5725dd3ced4864f63f95a60eebdacf31' },
  { version: '1.21.0', sha256: '7ef18ae3ca79514cfdd46d455b7c09ff3390b66655ecc5faccd73388eaa908d5' },
];

export const isAcceptedProgram = ({ sha256 }: Program, ownSha256: string | undefined): boolean =>
  sha256 === ownSha256 || SAME_PROTOCOL.some((released) => released.sha256 === sha256);

/** It follows "the program". Only a version whose hash is known can be said to have been changed. */
export function describeRefusedProgram({ version, sha256 }: Program): string {
  const isKnown = version === nodeProgramVersion() || SAME_PROTOCOL.some((released) => released.version === version);
  if (isKnown) return `was changed: it says that it is ${version}, but has the SHA-256 ${sha256}`;
  return `is version ${safeNodeText(version)}, which this bot does not accept`;
}

export function refusedProgramFailure(request: RequestSummary, program: Program): Failure {
  const why = `the program on ${request.node} ${describeRefusedProgram(program)}. It needs bascule node update`;
  return { ...notSentFailure(request, why, updateNodeAdvice(request.node)), reason: 'refused-program' };
}
