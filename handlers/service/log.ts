import { defineCommand } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { MAX_UNIT_LOG_LINES } from '../../src/core/node-allowances.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { countOf } from '../../src/core/text/format.ts';
import { withRefusalTitle } from '../cluster/reading/attempt.ts';
import { requireListedVerb } from '../operations/script-and-unit-steps.ts';
import { defineOption, guestOption, integerReader, optional } from '../options/index.ts';
import { readUnitLogByHand } from './units/by-hand.ts';
import { assertGuestRuns } from './units/inside-guest.ts';
import { lastLinesForCard } from './units/last-lines.ts';
import { spellUnit, unitOption } from './units/unit-option.ts';

const DEFAULT_LINES = 20;

const linesOption = defineOption({
  summary: `How many lines; default: ${DEFAULT_LINES}`,
  example: 'lines:40',
  read: integerReader('a number of lines', 1, MAX_UNIT_LOG_LINES),
});

export const serviceLog = defineCommand({
  name: 'service log',
  summary: 'The end of the log of a service in a container or VM, with secrets masked',
  examples: ['service log vmid:103 unit:nginx'],
  options: { vmid: guestOption, unit: unitOption, lines: optional(linesOption) },
  positional: ['vmid', 'unit'],
  // A log holds what files hold, so the same people may read it, also by the policies that a site already has.
  action: 'file.contents',
  byHand: readUnitLogByHand,
  risk: 'read',
  needsSsh: true,
  private: true,
  async answer({ vmid, unit: typedUnit, lines: count = DEFAULT_LINES }, { reader, nodes, may, defaults }) {
    const guest = await reader.findGuest(vmid);
    const what = `The log of ${typedUnit} in ${guestLabel(guest)} is not shown`;
    if (!may('file.contents', guest))
      fail('forbidden', { what, why: 'You may not read files there (file.contents)', next: 'ask an operator' });
    const unit = spellUnit(typedUnit, guest, defaults);
    const log = await withRefusalTitle(what, async () => {
      await requireListedVerb(nodes, guest.node, 'unit.log', what);
      assertGuestRuns(await reader.guestDetail(guest), what);
      return nodes.unitLog(guest.node, { vmid: guest.vmid, unit, lines: count });
    });
    const title = `Log of ${unit} in ${guestLabel(guest)}`;
    const shown = lastLinesForCard(log.lines);
    if (shown.length === 0) return { title, tone: 'plain', lines: ['Its journal is empty.'], private: true };
    const isCut = log.cut || shown.length < log.lines.length;
    return {
      title,
      tone: 'plain',
      lines: isCut ? [`Only its last ${countOf(shown.length, 'line')} fit here.`] : [],
      code: [shown.join('\n')],
      footer: 'What looks like a secret is masked',
      private: true,
    };
  },
});
