import { defineCommand } from '../../src/core/commands/command.ts';
import { countOf, formatDayNear } from '../../src/core/text/format.ts';
import { choiceOption, optional } from '../options/index.ts';

/** src/incidents/ sends the test alert: notifying/test-alert.ts to the channels, and pagers.ts to the pagers. */
export const alertTest = defineCommand({
  name: 'alert test',
  summary: 'Post a test alert to every place where a real one would go',
  examples: ['alert test', 'alert test severity:critical'],
  options: {
    severity: optional(
      choiceOption(['notice', 'warning', 'error', 'critical'], {
        summary: 'How severe it is; default: warning',
        example: 'severity:critical',
      }),
    ),
  },
  action: 'alert.test',
  risk: 'control',
  async actOnAlerts({ severity = 'warning' }, { clock, cluster, test, zone }) {
    const sent = await test(severity);
    const posted = sent.filter(({ quietUntil, failed }) => quietUntil === undefined && failed === undefined);
    const failures = sent.filter(({ failed }) => failed !== undefined).length;

    let title = `Test alert posted to ${countOf(posted.length, 'place')}`;
    if (posted.length === 0) title = 'Test alert NOT posted';
    else if (failures > 0) title += `, NOT to ${failures}`;

    const lines = sent.map(({ place, quietUntil, failed, note, answer }) => {
      if (quietUntil !== undefined)
        return `${place}: quiet hours until ${formatDayNear(quietUntil, clock.now(), zone)}`;
      if (failed !== undefined) return `${place}: not posted, ${failed}`;
      if (note !== undefined) return `${place}: posted, but ${note}`;
      return answer === undefined ? place : `${place}: ${answer}`;
    });
    if (sent.length === 0) {
      lines.push(
        `No channel gets alerts of severity ${severity}.`,
        `Next: an admin adds one in the config, under alerts: of cluster ${cluster}`,
      );
    }
    const needsAttention = posted.length === 0 || failures > 0 || posted.some(({ note }) => note);
    return { title, tone: needsAttention ? 'warning' : 'good', lines, private: true };
  },
});
