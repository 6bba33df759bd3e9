package Bascule::Cluster::Quorum;

# quorum.facts: votes, the qdevice and links, which the API does not tell.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault flag visible);
use Bascule::Commands qw(command failure_reason);
use Bascule::Exporter qw(import);
use Bascule::Registry qw(%VERB);

our @EXPORT_OK = qw(quorum_members);

# Reads the number in a line "Name: 12". Returns undef when the line is missing.
sub number_after {
    my ($text, $name) = @_;
    return $text =~ /^\Q$name\E:[ \t]+([0-9]{1,9})(?:\s|\z)/mx ? $1 + 0 : undef;
}

# Parses the membership table. The Qdevice column exists only with a qdevice, which itself has the node id 0.
sub quorum_members {
    my ($text) = @_;
    my ($table) = $text =~ /^[ ]+Nodeid[ ]+Votes[^\n]*\n(.*)\z/msx or return;
    my @rows;
    for my $line (split /\n/x, $table) {
        my ($id, $votes, $rest) = $line =~ /\A(0x[0-9a-f]{1,8})[ ]+([0-9]{1,6})[ ]+(.*?)[ ]*\z/x or next;
        my ($device) = $rest =~ /\A([A-Z]{1,3}(?:,[A-Z]{1,3})*)[ ]+(?=\S)/x;
        $rest =~ s/\A\Q$device\E[ ]+//x if defined $device;
        my $local = $rest =~ s/[ ]+\(local\)\z//x;
        my $lost = $rest =~ s/[ ]+\(votes[ ]([0-9]{1,6})\)\z//x ? $1 + 0 : undef;
        push @rows, { nodeid => hex $id, votes => $votes + 0, qdevice => $device, name => visible($rest, 200), local => flag($local), votesWhenUp => $lost };
    }
    return @rows;
}

# Lists which peers each corosync link reaches. A node that is down is disconnected on all of them. Returns undef when
# corosync does not say.
sub corosync_links {
    my $result = eval { command('corosync-cfgtool', ['-s'], { wait => 15, limit => 262_144 }) } or return;
    my @links;
    for my $line (split /\n/x, $result->{out}) {
        if    ($line =~ /\ALINK[ ]ID[ ]([0-9]{1,2})\b/x) { push @links, { link => $1 + 0, peers => [] } }
        elsif (@links && $line =~ /\A\s+nodeid:\s+([0-9]{1,10}):\s+((?:dis)?connected)\s*\z/x) {
            push @{ $links[-1]{peers} }, { nodeid => $1 + 0, connected => flag($2 eq 'connected') };
        }
    }
    return @links ? \@links : undef;
}

# The text decides, not the exit code: since corosync 3.0.2 it is 0 with quorum and 2 without, before that 1 and 0.
sub quorum_facts {
    my $result = command('corosync-quorumtool', ['-siH'], { wait => 15, limit => 262_144 });
    my ($quorate) = $result->{out} =~ /^Quorate:[ \t]+(Yes|No)\s*$/mx;
    fault('unavailable', 'the quorum is unknown', 'corosync-quorumtool said: ' . failure_reason($result), 'is corosync running, and is this node part of a cluster?') if !defined $quorate;
    my ($flags) = $result->{out} =~ /^Flags:[ \t]*([^\n]*?)[ ]*$/mx;
    return {
        quorate  => flag($quorate eq 'Yes'),
        expected => number_after($result->{out}, 'Expected votes'),
        total    => number_after($result->{out}, 'Total votes'),
        needed   => number_after($result->{out}, 'Quorum'),
        blocked  => flag($result->{out} =~ /^Quorum:[^\n]*Activity[ ]blocked/mx),
        flags    => [map { visible($_, 60) } split /[ ]+/x, $flags // ''],
        members  => [quorum_members($result->{out})],
        links    => scalar corosync_links(),
    };
}

$VERB{'quorum.facts'} = { args => {}, run => \&quorum_facts };

1;
