package Bascule::Updates::Refresh;

# update.refresh: package lists of the program's own.
# apt's own lists are never touched. So a refresh changes nothing that Proxmox or a person sees, and Proxmox's nightly
# refresh changes no digest that somebody has approved.

use strict;
use warnings;
use utf8;

use Fcntl qw(LOCK_EX LOCK_NB O_CREAT O_NOFOLLOW O_RDWR);

use Bascule::Answers qw(one_line unreadable);
use Bascule::Commands qw(ok);
use Bascule::Node::Files qw(file_text);
use Bascule::Registry qw(%VERB);
use Bascule::Settings qw($ROOT);
use Bascule::Updates::Apt qw(
    $NO_PROXMOX apt_cache apt_error apt_get apt_sources_digest installed_proxmox_version major_of without_logins
);
use Bascule::Updates::List qw(update_list);
use Bascule::Updates::Needrestart qw(renew_needrestart);
use Bascule::Updates::Records qw($UPDATES make_update_folders running_update_units write_update_record);

our $REFRESH_WAIT = 180;

# Returns {name => folder}. The name is as apt prints it: the address, and the suite or the path of a flat repository.
sub apt_repositories {
    my ($uris) = @_;
    my %folders;
    for my $folder (without_logins($uris) =~ m{^'(\S+)/InRelease'[ ]}mgx) {
        my $name = $folder =~ s{/dists/}{ }rx;
        $folders{ $name =~ s{/[.]\z}{ ./}rx } = $folder;
    }
    return \%folders;
}

# Returns what apt had against that repository, or undef.
sub repository_complaint {
    my ($name, $folder, $said) = @_;
    my $text = without_logins("$said->{out}\n$said->{err}");
    return $1 if $text =~ m{^E:[ ]Failed[ ]to[ ]fetch[ ]\Q$folder\E/\S*[ ]+(.+)$}mx;
    return $1 if $text =~ m{^Err:\d+[ ]\Q$name\E[ /].*\n[ ]+(.+)$}mx;
    return $1 if $text =~ m{^E:[ ](.*(?:\Q$name\E[ ]|\Q$folder\E/).*)$}mx;
    return "no answer within $REFRESH_WAIT s" if $said->{late} && $text !~ /^(?:Hit|Get):\d+[ ]\Q$name\E[ ]/mx;
    return;
}

sub repository_state {
    my ($name, $complaint) = @_;
    return { name => one_line($name), state => 'ok', why => undef } if !defined $complaint;
    my $state = 'broken';
    $state = 'down' if $complaint =~ /connect|resolv|timed[ ]out|no[ ]answer|unreachable|\A5\d\d[ ]/ix;
    $state = 'subscription' if $complaint =~ /\A401[ ]/x && $name =~ /enterprise/x;
    return { name => one_line($name), state => $state, why => one_line($complaint =~ s/[ ]*\[IP:[^\]]*\]//rx) };
}

sub fetch_package_lists {
    my $uris = apt_get(['update', '--print-uris']);
    return [repository_state('the sources of apt', apt_error($uris))] if !ok($uris);
    my $folders = apt_repositories($uris->{out});
    return [repository_state('the sources of apt', 'they name no repository')] if !%{$folders};
    # Without --error-on=any apt ends with 0 although a repository is out of reach.
    my $said = apt_get([qw(update --error-on=any -o Acquire::Retries=1 -o Acquire::http::Timeout=20 -o Acquire::Languages=none)], $REFRESH_WAIT);
    my @states = map { repository_state($_, scalar repository_complaint($_, $folders->{$_}, $said)) } sort keys %{$folders};
    return \@states if grep { $_->{state} ne 'ok' } @states;
    return [@states, repository_state('the sources of apt', apt_error($said))] if !ok($said);
    # A node would look up to date for ever if its enterprise repository was only switched off, or was replaced by a
    # repository of an older version.
    my $installed = installed_proxmox_version() // return \@states;
    my $major = major_of($installed);
    return \@states if grep { $_ >= $major } offered_major_versions('pve-manager');
    return [@states, repository_state('the sources of apt', "$NO_PROXMOX $major")];
}

# madison also lists source packages, which apt cannot install.
sub offered_major_versions {
    my ($package) = @_;
    return apt_cache('madison', $package) =~ /^[^|\n]+[|][ ]*(?:\d+:)?(\d+).*[ ]Packages$/mgx;
}

# Returns the suites of the node's own release that no source seems to carry. A mirror may call them anything, so this is
# never an obstacle. The base is known by its content: the version of base-files is the release.
sub missing_debian_suites {
    my %os = (file_text('/etc/os-release') // '') =~ /^(VERSION_ID|VERSION_CODENAME)="?(\w+)/mgx;
    my ($release, $codename) = @os{qw(VERSION_ID VERSION_CODENAME)};
    return [] if !defined $release || !defined $codename;
    my $has_base = grep { $_ eq $release } offered_major_versions('base-files');
    # Each is the address and suite of one list, and on the next line what its Release file says of it.
    my @lists = without_logins(apt_cache('policy')) =~ /^[ ]*[1-9]\d*[ ](.+[ ]Packages\n(?:[ ]+release[ ].*)?)/mgx;
    my $other_release = qr/(?!\Q$codename\E)(?:stretch|buster|bullseye|bookworm|trixie|forky|duke)/x;
    my $has_security = grep { m{[-_/=]security(?![a-z])}ix && !/c=(?:contrib|non-free)/x && (/\Q$codename\E/x || !/$other_release/x) } @lists;
    return [$has_base ? () : $codename, $has_security ? () : "$codename-security"];
}

sub update_refresh {
    make_update_folders();
    sysopen my $lock, "$ROOT$UPDATES/refresh.lock", O_RDWR | O_CREAT | O_NOFOLLOW, oct 600 or unreadable("no lock in $UPDATES: $!");
    my $is_renewed;
    if (!flock $lock, LOCK_EX | LOCK_NB) {
        # Another refresh is under way, and has its time limit. Its result serves both.
        flock $lock, LOCK_EX or unreadable("no lock in $UPDATES: $!");
    }
    elsif (!running_update_units()) {
        my $sources = apt_sources_digest();
        my $repositories = fetch_package_lists();
        # A repository that failed has no list, and is not missing.
        my $missing = (grep { $_->{state} ne 'ok' } @{$repositories}) ? [] : missing_debian_suites();
        write_update_record('refresh', { sources => $sources, repositories => $repositories, missingSuites => $missing, at => time });
        $is_renewed = 1;
    }
    close $lock or unreadable("the lock in $UPDATES: $!");
    renew_needrestart() if $is_renewed;
    return update_list();
}

$VERB{'update.refresh'} = { args => {}, run => \&update_refresh };

1;
