package Bascule::Updates::Records;

# What is kept of refreshes and installations, and which installations still run.

use strict;
use warnings;
use utf8;

use JSON::PP ();

use Bascule::Answers qw(encode unreadable);
use Bascule::Commands qw(command failure_reason ok);
use Bascule::Exporter qw(import);
use Bascule::Node::Files qw(file_text own_folder replace_file);
use Bascule::Settings qw($ROOT);

our @EXPORT_OK = qw($UPDATES make_update_folders read_update_record running_update_units write_update_record);

# This is not below $STATE, because apt downloads as the user _apt, who must get to the lists.
our $UPDATES = '/var/lib/bascule-updates';

sub make_update_folders {
    my %modes = ('' => 755, '/lists' => 755, '/lists/partial' => 700, '/runs' => 700);
    for my $name (sort keys %modes) {
        my $folder = "$ROOT$UPDATES$name";
        chmod oct $modes{$name}, $folder if mkdir $folder;
        # apt gives that one to _apt.
        own_folder($folder) if $name ne '/lists/partial' || !-d $folder;
    }
    return;
}

# Returns undef when there is no such record.
sub read_update_record {
    my ($name) = @_;
    my $text = file_text("$UPDATES/$name.json") // return;
    my $record = eval { JSON::PP->new->utf8->decode($text) };
    return ref $record eq 'HASH' ? $record : unreadable("$UPDATES/$name.json is damaged");
}

sub write_update_record {
    my ($name, $record) = @_;
    return replace_file("$ROOT$UPDATES/$name.json", encode($record), oct 600);
}

sub running_update_units {
    my $said = command('systemctl', [qw(list-units --plain --no-legend --no-pager --full), '--state=activating,active,deactivating', 'bascule-update-*.service']);
    unreadable('systemctl said: ' . failure_reason($said)) if !ok($said);
    my @runs = $said->{out} =~ /^\s*bascule-update-(\S+)[.]service\s/mgx;
    return @runs;
}

1;
