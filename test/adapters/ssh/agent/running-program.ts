import { execFileSync, spawn } from 'node:child_process';
import { closeSync, openSync, readSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProgramAnswer } from '../../../../adapters/simulator/node-program/index.ts';
import type { NodeWorld } from './world.ts';

export type AskProgram = (request: string | Buffer) => ProgramAnswer;

/**
 * Keeps the Perl of that node running until this process ends. An answer is waited for without giving way, so that a
 * call of the twin stays one step for the test that watches it. Only named pipes can be read like that.
 */
export function keepRunning(node: NodeWorld, harness = join(import.meta.dirname, 'harness.pl')): AskProgram {
  const [requests, answers] = [join(node.folder, 'requests'), join(node.folder, 'answers')];
  execFileSync('mkfifo', [requests, answers]);
  // Opening one end waits for the other, unless it is opened for both reading and writing.
  const [toProgram, itsOutput] = [openSync(requests, 'r+'), openSync(answers, 'r+')];
  const [itsInput, fromProgram] = [openSync(requests, 'r'), openSync(answers, 'r')];
  const argv = ['-T', harness, node.settings.self, JSON.stringify(node.settings), 'many'];
  spawn('/usr/bin/perl', argv, { stdio: [itsInput, itsOutput, 'ignore'] }).unref();
  for (const end of [itsInput, itsOutput]) closeSync(end);
  process.once('exit', node.remove);

  const chunk = Buffer.alloc(65_536);
  return (request) => {
    writeFileSync(toProgram, `${Buffer.from(request).toString('base64')}\n`);
    let line = '';
    while (!line.endsWith('\n')) {
      const length = readSync(fromProgram, chunk);
      if (length === 0) throw new Error(`the program of ${node.folder} has ended`);
      line += chunk.toString('latin1', 0, length);
    }
    const blank = line.indexOf(' ');
    return { code: Number(line.slice(0, blank)), stdout: line.slice(blank + 1) };
  };
}
