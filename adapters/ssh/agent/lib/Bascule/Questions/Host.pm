package Bascule::Questions::Host;

# system.facts: the node itself.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(absent fault one_line unreadable);
use Bascule::Commands qw(command failure_reason json_output_of);
use Bascule::Node::Files qw(file_text);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw(%PROGRAM $QUESTION_WAIT);

$PROGRAM{systemctl} = '/usr/bin/systemctl';
$PROGRAM{chronyc}   = '/usr/bin/chronyc';

# Only names are reported, since the description of a transient unit is its command line.
sub hosts_units {
    my $units = json_output_of('systemctl', [qw(list-units --failed -o json --no-pager)]);
    unreadable('systemctl printed no list of units') if ref $units ne 'ARRAY' || grep { ref ne 'HASH' || !length $_->{unit} } @{$units};
    return { failed => [map { one_line($_->{unit}) } @{$units}] };
}

# chrony 4 prints 14 fields: the fifth is the offset in seconds, the last is the leap status.
sub hosts_clock {
    absent('chronyc is not installed') if !-x $PROGRAM{chronyc};
    my $said = command('chronyc', [qw(-n -c tracking)], { wait => $QUESTION_WAIT / 2 });
    fault('in-doubt', 'nothing was read', 'chronyc hangs', 'try again') if $said->{late};
    my $text = $said->{out};
    # chronyc prints 506 if it has also tried the port, and the other message if it knows only a socket.
    return { state => 'stopped' } if $text =~ /\A506[ ]/x || failure_reason($said) =~ /Could[ ]not[ ]open[ ]connection/x;
    unreadable('chronyc failed: ' . failure_reason($said)) if $said->{code} // 1;
    my ($offset, $leap) = $text =~ /\A(?:[^,]*,){4}(-?\d+[.]\d+),(?:[^,]*,){8}([A-Za-z ]+)\n\z/x;
    $leap //= '';
    return { state => 'unsynchronised' } if $leap eq 'Not synchronised';
    return { state => 'synchronised', offset => 0 + $offset } if $leap =~ /\A(?:Normal|(?:Insert|Delete)[ ]second)\z/x;
    return unreadable('chronyc printed a form that Bascule does not know');
}

sub hosts_kernel_pin {
    my $pinned = one_line(file_text('/etc/kernel/proxmox-boot-pin'));
    return { pinned => length $pinned ? $pinned : undef };
}

# Proxmox VE 8 counts the cache of ZFS as used memory, and its API does not give the size.
sub hosts_arc {
    my $stats = file_text('/proc/spl/kstat/zfs/arcstats') // absent('ZFS is not loaded');
    my ($bytes) = $stats =~ /^size[ ]+[0-9]+[ ]+([0-9]{1,15})$/mx or unreadable('arcstats has no size');
    return { bytes => 0 + $bytes };
}

$QUESTION{arc}       = { run => \&hosts_arc };
$QUESTION{units}     = { run => \&hosts_units };
$QUESTION{clock}     = { run => \&hosts_clock };
$QUESTION{kernelpin} = { run => \&hosts_kernel_pin };

1;
