package Bascule::Log;

# The line in syslog that each call leaves.

use strict;
use warnings;
use utf8;

use Sys::Syslog ();

use Bascule::Answers qw(one_line);
use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(%CALL $LOG log_call);

# The syslog line says what a call is about. Each field is set as soon as it has passed its check.
our %CALL;

our $LOG = sub {
    my ($line) = @_;
    Sys::Syslog::openlog('bascule-node', 'pid,ndelay', 'auth');
    Sys::Syslog::syslog('notice', '%s', $line);
    Sys::Syslog::closelog();
    return;
};

# Logs one line per call. Everything in it has passed a field's check, so no line can be forged.
sub log_call {
    my ($outcome, $seconds) = @_;
    my $line = join ' ', map { "$_=" . ($CALL{$_} // '-') } qw(id verb mode vmid user);
    $line .= sprintf ' outcome=%s ms=%d', $outcome, $seconds * 1000;
    if (!eval { $LOG->($line); 1 }) {
        print {*STDERR} 'bascule-node: no line in syslog: ' . one_line("$@") . "\n";
    }
    return;
}

1;
