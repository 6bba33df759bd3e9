// This file runs anew for each file of tests, and what it imports only once for each process.
import './fresh-setup.ts';
import './cheap-handshakes.ts';
import './cheap-imports.ts';
