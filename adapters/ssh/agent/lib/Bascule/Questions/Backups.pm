package Bascule::Questions::Backups;

# The question about backups: Proxmox lists them only for a token that could also delete them.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(flag one_line unreadable);
use Bascule::Commands qw(json_output_of);
use Bascule::Config::Node qw(may_touch node_config);
use Bascule::Fields qw(a_storage_id);
use Bascule::Registry qw(%QUESTION);
use Bascule::Settings qw($NODE);

# A list of 100,000 backups has about this many bytes.
my $BACKUP_LIST_BYTES = 33_554_432;

sub backups_on_storage {
    my ($args) = @_;
    my $config = node_config();
    my $path   = "/nodes/$NODE/storage/$args->{storage}/content";
    my $rows   = json_output_of('pvesh', ['get', $path, qw(--content backup --output-format json)], { limit => $BACKUP_LIST_BYTES });
    unreadable('pvesh printed no list of backups') if ref $rows ne 'ARRAY' || grep { ref ne 'HASH' } @{$rows};
    my @of_guests = grep { ($_->{vmid} // '') =~ /\A[0-9]+\z/x } @{$rows};
    my @backups;
    for my $row (grep { may_touch($config, $_->{vmid}) } @of_guests) {
        my $verified = ref $row->{verification} eq 'HASH' ? $row->{verification}{state} : undef;
        push @backups, {
            volid     => one_line($row->{volid}),
            protected => flag($row->{protected}),
            (map { $_ => 0 + ($row->{$_} // 0) } qw(vmid ctime size)),
            (defined $verified ? (verification => { state => one_line($verified) }) : ()),
        };
    }
    return { backups => \@backups, complete => flag(@backups == @of_guests) };
}

$QUESTION{backups} = { args => { storage => [\&a_storage_id, 1] }, run => \&backups_on_storage };

1;
