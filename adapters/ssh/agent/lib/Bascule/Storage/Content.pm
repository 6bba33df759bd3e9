package Bascule::Storage::Content;

# The volumes of a storage of any type, as Proxmox lists them.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(unreadable);
use Bascule::Commands qw(json_output_of);
use Bascule::Exporter qw(import);
use Bascule::Settings qw($NODE);

our @EXPORT_OK = qw(storage_content);

# Returns {volid, size} for each volume. @filter has options of pvesh. A storage that cannot be listed ends the call.
sub storage_content {
    my ($id, @filter) = @_;
    my $rows = json_output_of('pvesh', ['get', "/nodes/$NODE/storage/$id/content", @filter, qw(--output-format json)], { wait => 30 });
    unreadable('pvesh printed no list of disks') if ref $rows ne 'ARRAY' || grep { ref ne 'HASH' } @{$rows};
    return @{$rows};
}

1;
