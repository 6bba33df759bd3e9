import { migrateCommand } from '../guest/migration/command.ts';

export const vmMigrate = migrateCommand('qemu');
