package Bascule::Node::Files;

# Reading and replacing the node's own files.

use strict;
use warnings;
use utf8;

use Errno ();
use Fcntl qw(O_CREAT O_EXCL O_NOFOLLOW O_NONBLOCK O_RDONLY O_WRONLY S_ISDIR S_ISREG S_IWGRP S_IWOTH);
use IO::Handle ();

use Bascule::Answers qw(fault one_line unreadable);
use Bascule::Exporter qw(import);
use Bascule::Settings qw($COMMAND_OUTPUT $OWNER $ROOT);

our @EXPORT_OK = qw(file_text first_line_of folder_names only_if_missing own_folder read_all replace_file trusted_text);

# Reads a file that only root can have written. Returns undef when it does not exist.
sub trusted_text {
    my ($path, $limit) = @_;
    my $file;
    if (!sysopen $file, $path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK) {
        return if $!{ENOENT};
        fault('forbidden', 'nothing was done', "$path cannot be read: $!", "check it: ls -l $path");
    }
    my @stat = stat $file;
    my $why =
        !S_ISREG($stat[2])      ? 'is not a plain file'
      : $stat[4] != $OWNER      ? 'does not belong to root'
      : $stat[2] & (S_IWGRP | S_IWOTH) ? 'can be written by others than root'
      : $stat[7] > $limit       ? 'is too large'
      :                           undef;
    fault('forbidden', 'nothing was done', "$path $why", "chown root:root $path && chmod 0644 $path, after reading what it says") if $why;
    my $text = read_all($file, $limit, $path);
    close $file or fault('forbidden', 'nothing was done', "$path cannot be read: $!", 'try again');
    return $text;
}

# Makes a folder that only root can enter, or ends the call unless only root can write to the one that is there.
sub own_folder {
    my ($folder) = @_;
    return if mkdir $folder, oct 700;
    my $why = "$!";
    my @stat = lstat $folder;
    fault('unavailable', 'nothing was done', "$folder cannot be made: $why", 'check the disk of the node') if !@stat;
    fault('forbidden', 'nothing was done', "$folder is not a folder of root's own", "remove $folder") if !S_ISDIR($stat[2]) || $stat[4] != $OWNER || $stat[2] & oct 22;
    return;
}

sub read_all {
    my ($file, $limit, $name) = @_;
    my $text = '';
    while (length $text <= $limit) {
        my $got = sysread $file, $text, 65_536, length $text;
        next if !defined $got && $!{EINTR};
        fault('unavailable', 'nothing was done', "$name cannot be read: $!", 'try again') if !defined $got;
        last if !$got;
    }
    return $text;
}

sub only_if_missing {
    my ($path) = @_;
    return if $!{ENOENT} || $!{ENOTDIR};
    return unreadable(one_line("$path: $!"));
}

# Returns undef when there is no such file.
sub file_text {
    my ($path) = @_;
    sysopen my $file, "$ROOT$path", O_RDONLY | O_NONBLOCK or return scalar only_if_missing($path);
    my $text = read_all($file, $COMMAND_OUTPUT, one_line($path));
    return length $text > $COMMAND_OUTPUT ? unreadable(one_line("$path is too large")) : $text;
}

# Returns the names sorted, or none when there is no such folder.
sub folder_names {
    my ($path) = @_;
    opendir my $folder, "$ROOT$path" or return only_if_missing($path);
    my @names = sort grep { !/\A[.]/x } readdir $folder;
    return @names;
}

# Replaces a file atomically. Its folder must be one that only root can write.
sub replace_file {
    my ($path, $text, $mode) = @_;
    my $new = "$path.new-$$";
    my $trouble = sub { my ($step) = @_; my $why = "$!"; unlink $new; return fault('unavailable', "$path was not changed", "$step: $why", 'is the disk full?') };
    sysopen my $file, $new, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW, oct 600 or $trouble->('open');
    my $left = $text;
    while (length $left) {
        my $sent = syswrite $file, $left;
        $trouble->('write') if !defined $sent;
        substr $left, 0, $sent, '';
    }
    $file->sync or $trouble->('sync');
    chmod $mode, $file or $trouble->('chmod');
    close $file or $trouble->('close');
    rename $new, $path or $trouble->('rename');
    return;
}

sub first_line_of {
    my ($path) = @_;
    my ($line) = (file_text($path) // '') =~ /\A\s*(\S+)/x;
    return defined $line ? one_line($line) : undef;
}

1;
