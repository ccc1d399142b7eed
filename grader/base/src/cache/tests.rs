use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use confine::walk;
use tempfile::TempDir;

use super::*;

const MIB: u64 = 1 << 20;

/// Returns the cache of an installed toolkit, with room for `entry_count` entries.
fn installed_cache(home: &TempDir, entry_count: u64) -> Cache {
    let target = home.path().join("grader/toolkit-2-own");
    Cache::new(target, Some(home.path()), entry_count * MIB + MIB / 2)
}

fn set_age(path: &Path, minutes: u64) {
    let time = SystemTime::now() - Duration::from_mins(minutes);
    File::open(path).and_then(|file| file.set_modified(time)).expect("the time is set");
}

fn add_file(path: PathBuf, age_minutes: u64) -> PathBuf {
    fs::create_dir_all(path.with_file_name("")).expect("created");
    File::create(&path).and_then(|file| file.set_len(MIB)).expect("written");
    set_age(&path, age_minutes);
    path
}

fn add_entry(folder: PathBuf, age_minutes: u64) -> PathBuf {
    add_file(folder.join("file"), age_minutes);
    set_age(&folder, age_minutes);
    folder
}

#[test]
fn eviction_removes_the_least_recently_used_entries_across_folders() {
    let home = TempDir::new().expect("a folder");
    let cache = installed_cache(&home, 3);
    let cargo_output = add_entry(cache.target.join("release"), 900);
    let entries = [
        add_entry(home.path().join("grader/toolkit-1-other"), 500),
        add_entry(home.path().join("grader/unpacked/ann"), 400),
        add_entry(cache.root().join("logs/2030-01-01-120000-7"), 300),
        add_file(cache.root().join("go/build/ab/ab12-d"), 350),
        add_entry(cache.root().join("programs/old"), 20),
        add_entry(cache.root().join("servers/new"), 10),
        add_entry(cache.root().join("courses/reused"), 600),
    ];
    drop(hold(&entries[6]));
    assert!(cache.evict(0));
    assert_eq!(entries.map(|path| path.exists()), [false, false, false, false, false, true, true]);
    assert!(cargo_output.exists() && cache.size() <= cache.limit);
}

#[test]
fn eviction_frees_missing_disk_space_even_below_the_size_limit() {
    let home = TempDir::new().expect("a folder");
    let cache = installed_cache(&home, 100);
    let entries = [("old", 20), ("new", 10)]
        .map(|(name, age)| add_entry(cache.root().join("programs").join(name), age));
    assert!(cache.evict(1));
    assert_eq!(entries.map(|path| path.exists()), [false, true]);
}

#[test]
fn eviction_keeps_entries_in_use_even_above_the_size_limit() {
    let home = TempDir::new().expect("a folder");
    let cache = installed_cache(&home, 0);
    let programs = cache.root().join("programs");
    let _hold = hold(&programs.join("held"));
    let staging = temp_folder(&programs, "building").expect("created");
    let running_old_version = add_entry(home.path().join("grader/toolkit-1-other"), 5);
    let kept = [add_entry(programs.join("held"), 900), add_entry(staging.path().into(), 900)];
    let abandoned = add_entry(programs.join("building-1-2.tmp.abc"), 0);
    assert!(!cache.evict(0));
    assert!(kept.iter().all(|path| path.exists()) && running_old_version.exists());
    assert!(!abandoned.exists());
}

#[test]
fn cache_entry_is_leased_only_while_the_borrowing_process_runs() {
    let home = TempDir::new().expect("a folder");
    let cache = installed_cache(&home, 0);
    let entry = add_entry(cache.root().join("programs/lent"), 0);
    hold_until_exit(&entry);
    lend_to_parent(&cache.root());
    assert!(holds::is_lent(&entry, &cache.root()));
    assert!(!holds::is_lent(&entry.with_file_name("other"), &cache.root()));

    let lease = walk::entries(cache.root().join("leases")).next().expect("a lease").path;
    fs::rename(&lease, lease.with_file_name("1-18446744073709551615")).expect("renamed");
    assert!(!holds::is_lent(&entry, &cache.root()));
}

#[test]
fn eviction_keeps_recent_go_build_files_while_go_is_running() {
    let home = TempDir::new().expect("a folder");
    let cache = installed_cache(&home, 0);
    let folder = cache.root().join("go/build");
    let old = add_file(folder.join("aa/a-d"), 90);
    let recent = add_file(folder.join("bb/b-d"), 50);
    let go_hold = hold(&folder);
    assert!(!cache.evict(0));
    assert!(!old.exists() && recent.exists());
    drop(go_hold);
    assert!(cache.evict(0));
}

#[test]
fn eviction_never_removes_files_outside_the_cache() {
    let home = TempDir::new().expect("a folder");
    let cache = Cache::new(home.path().join("target"), Some(home.path()), 0);
    let foreign = [
        add_entry(cache.target.join("debug"), 900),
        add_entry(cache.root().join("logs/my-logs"), 900),
        add_entry(home.path().join("grader/toolkit-1-installed"), 900),
        add_entry(home.path().join("work/thesis"), 900),
    ];
    let entry = add_entry(cache.root().join("programs/old"), 900);
    for link in [entry.join("link"), entry.with_file_name("link"), cache.root().join("servers")] {
        symlink(home.path().join("work"), link).expect("linked");
    }
    assert!(cache.evict(0));
    assert!(!entry.exists() && foreign.iter().all(|folder| folder.join("file").exists()));
}

#[test]
fn cache_size_counts_hard_linked_files_once() {
    let home = TempDir::new().expect("a folder");
    let cache = installed_cache(&home, 1);
    let entry = add_entry(cache.root().join("libraries/first"), 900);
    fs::hard_link(entry.join("file"), entry.with_file_name("second")).expect("linked");
    assert!(cache.evict(0) && entry.exists());
}
