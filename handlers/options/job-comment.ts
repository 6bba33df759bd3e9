import { defineOption } from './define.ts';
import { readRemark } from './snapshots.ts';

export const jobCommentOption = defineOption<string>({
  summary: 'What the job is for; none removes the comment',
  example: 'comment:"second site"',
  takes: 'line',
  // Proxmox stores it in one line of replication.cfg.
  read: (text) => readRemark(/^none$/i.test(text) ? '' : text.replaceAll(/\s+/g, ' ').trim()),
});
