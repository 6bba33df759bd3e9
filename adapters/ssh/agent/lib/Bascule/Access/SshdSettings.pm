package Bascule::Access::SshdSettings;

# What `sshd -T` prints, on a node or in a guest.

use strict;
use warnings;
use utf8;

use Bascule::Exporter qw(import);

our @EXPORT_OK = qw(sshd_settings);

# Returns the words of each setting, by its name in lower case. OpenSSH prints the names in mixed case since 10.4, and
# repeats a name for each entry of a list.
sub sshd_settings {
    my ($printed) = @_;
    my %settings;
    for my $line (split /\n/x, $printed) {
        my ($name, @words) = split q{ }, $line;
        push @{ $settings{ lc $name } }, @words if @words;
    }
    return \%settings;
}

1;
