package Bascule::Guests::Inside;

# Ways to work inside any Linux guest.
# The scripts here are fixed texts that get their values as arguments. They need no more than BusyBox has.

use strict;
use warnings;
use utf8;

use Bascule::Answers qw(fault);
use Bascule::Exporter qw(import);
use Bascule::Guests::Config qw($KIND $NOUN);
use Bascule::Guests::Running qw(must_inside);

our @EXPORT_OK = qw($READY_WAIT as_user inside_each replace_argv script_argv);

# A container that was just started gets this many seconds to be ready: lxc-start does not wait for its network.
our $READY_WAIT = 60;

# The name becomes the script's $0.
sub script_argv {
    my ($name, $script, @arguments) = @_;
    return ('sh', '-c', $script, "bascule-$name", @arguments);
}

# Runs several commands in one round trip, which takes seconds in a VM. Takes {name => argv}, and returns
# {name => {code, out}} with both outputs in `out`, without carriage returns.
sub inside_each {
    my ($vmid, $commands, $what) = @_;
    my @names = sort keys %{$commands};
    my ($script, @words) = ('');
    for my $name (@names) {
        $script .= '"${' . push(@words, $_) . '}" ' for @{ $commands->{$name} };
        $script .= q{2>&1; printf '\036%d\036' $?} . "\n";
    }
    my @parts = split /\x1e([0-9]{1,3})\x1e/x, must_inside($vmid, [script_argv('each', $script, @words)], {}, $what)->{out};
    fault('refused', $what, "the answer of sh in $KIND $vmid cannot be read", "check it inside the $NOUN") if @parts != 2 * @names;
    return { map { $names[$_] => { out => $parts[2 * $_] =~ tr/\r//dr, err => '', code => $parts[2 * $_ + 1] } } 0 .. $#names };
}

# BusyBox has no runuser. Elsewhere su would not do, since PAM refuses it an account that has expired.
my $AS_USER = <<'END';
name=$1; shift
if command -v runuser > /dev/null; then exec runuser -u "$name" -- "$@"; fi
exec su -s /bin/sh -c 'exec "$@"' -- "$name" sh "$@"
END

sub as_user {
    my ($name, @argv) = @_;
    return script_argv('as', $AS_USER, $name, @argv);
}

my $REPLACE = <<'END';
umask 077; set -C
mkdir -p -- "${1%/*}" && rm -f -- "$2" || exit
dd conv=fsync status=none > "$2" && chmod "$3" "$2" && mv -T -f -- "$2" "$1" && exit
rm -f -- "$2"; exit 1
END

# This command replaces a file by its standard input, by way of $new. If it fails, the old file is unchanged.
sub replace_argv {
    my ($file, $new, $mode) = @_;
    return script_argv('replace', $REPLACE, $file, $new, $mode);
}

1;
