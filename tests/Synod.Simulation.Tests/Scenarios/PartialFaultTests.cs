using Synod.Engine.Lifecycle;
using Synod.Simulation.WholeNodes;
using Synod.Simulator.PartialFaults;

namespace Synod.Simulation.Tests;

/// <summary>Partial faults in which a member once counted, although it could not do the work.</summary>
[Trait("Category", "Slow")]
public sealed class PartialFaultTests
{
    [Fact]
    public void Objects_outlast_the_first_disk_after_two_members_were_added_over_a_slow_line() => Run(
        new(Victim.Leader, Place.AllLinks, Manner.Crawls, Traffic.Idle, Stage.Growing)
        {
            Busy = StoreName.Objects,
            KibPerSecond = 96,
            IsHasty = true,
        });

    [Fact]
    public void A_removal_waits_until_the_remaining_member_has_the_tree() => Run(
        new(Victim.Follower, Place.AllLinks, Manner.Crawls, Traffic.Idle, Stage.Shrinking)
        {
            Busy = NodeWorld.Tree,
            KibPerSecond = 48,
            Returns = true,
            TrimsLogs = true,
        });

    [Fact]
    public void A_follower_that_is_many_bytes_behind_is_no_spare() =>
        Run(new(Victim.Follower, Place.AllLinks, Manner.Crawls, Traffic.LongWrites, Stage.Steady) { IsHasty = true });

    [Fact]
    public void A_follower_that_loses_large_frames_is_no_spare() => Run(
        new(Victim.Follower, Place.AllLinks, Manner.LosesLargeFrames, Traffic.LongWrites, Stage.Steady)
        {
            IsHasty = true,
        });

    [Fact]
    public void A_follower_whose_disk_hangs_while_clients_only_read_is_no_spare() =>
        Run(new(Victim.Follower, Place.Disk, Manner.Hangs, Traffic.Reads, Stage.Steady) { IsHasty = true });

    [Fact]
    public void The_sentinels_leave_a_master_whose_disk_hangs() => Run(
        new(Victim.Leader, Place.Disk, Manner.Hangs, Traffic.ManyKeys, Stage.Steady) { Busy = StoreName.Registers });

    [Fact]
    public void A_member_that_is_cut_off_fails_the_check_for_Redis() =>
        Run(new(Victim.Follower, Place.AllLinks, Manner.Hangs, Traffic.Idle, Stage.Steady));

    [Fact]
    public void The_majority_serves_when_the_line_of_its_leader_is_too_slow_for_the_writes() => Run(
        new(Victim.Leader, Place.AllLinks, Manner.Crawls, Traffic.LongWrites, Stage.Steady) { KibPerSecond = 64 });

    /// <summary>The writes need 256 KiB/s, so the backlog grows slowly, and the probes still arrive.</summary>
    [Theory]
    [InlineData(208)]
    [InlineData(224)]
    [InlineData(240)]
    public void A_leader_whose_line_is_just_too_slow_steps_aside(int kibPerSecond)
    {
        const ulong Seed = 554205305440;
        Run(Combination.FaultOf(Seed) with { KibPerSecond = kibPerSecond }, Seed);
    }

    /// <summary>In these seeds each step ends within two seconds, but the writes would need more than ten.</summary>
    [Theory]
    [InlineData(17)]
    [InlineData(47)]
    [InlineData(109)]
    [InlineData(134)]
    public void A_member_that_crawls_is_no_spare(ulong seed) => Run(null, seed);

    /// <summary>Three members change the record of one upload, and each phase waits for the slow one.</summary>
    [Theory]
    [InlineData(250)]
    [InlineData(320)]
    [InlineData(424)]
    public void A_spare_whose_links_crawl_is_quick_enough_for_an_upload(int milliseconds)
    {
        const ulong Seed = 689364831368;
        Run(Combination.FaultOf(Seed) with { DelayMilliseconds = milliseconds }, Seed);
    }

    /// <summary>The four followers have their proofs, but their lines are too narrow to relieve the leader.</summary>
    [Fact]
    public void No_member_is_spare_while_a_leader_has_a_backlog() => Run(null, seed: 763);

    /// <summary>Its heartbeats come and go, so it gets no verdict of its own.</summary>
    [Theory]
    [InlineData(59)]
    [InlineData(1185)]
    public void A_member_behind_a_full_line_fails_the_check_for_Redis(ulong seed) => Run(null, seed);

    /// <summary>Its control lane is full too, so its peers do not learn from it that its commands wait.</summary>
    [Fact]
    public void A_member_with_late_heartbeats_fails_the_check_for_Redis() => Run(null, seed: 685509234878);

    /// <summary>The link has just come back, so the groups do not hear the member that their quorum needs.</summary>
    [Fact]
    public void The_removal_of_one_of_two_voters_waits_for_groups_that_miss_it() => Run(null, seed: 685509235090);

    /// <summary>The lane carries the heartbeats, but an election would overfill it.</summary>
    [Theory]
    [InlineData(394586421371)]
    [InlineData(394586422714)]
    public void A_member_with_a_narrow_control_lane_is_no_spare(ulong seed) => Run(null, seed);

    /// <summary>Only one short write waits, behind the long values of the registers.</summary>
    [Theory]
    [InlineData(822550664695)]
    [InlineData(822550664806)]
    public void A_leader_steps_aside_if_another_store_fills_the_line_to_it(ulong seed) => Run(null, seed);

    /// <summary>A single write of 64 KiB needs longer on that line than its client waits.</summary>
    [Fact]
    public void A_leader_steps_aside_if_one_burst_times_out_on_its_line() => RunNarrow(11280, Traffic.Idle);

    /// <summary>The queue of its control lane grows, so a late notice of its peers would need six seconds.</summary>
    [Fact]
    public void A_member_with_late_heartbeats_is_told_in_time_to_leave_the_balancer() => RunNarrow(10809, Traffic.Idle);

    /// <summary>The answers to its own questions arrive too late for a verdict.</summary>
    [Theory]
    [InlineData(20282, false)]
    [InlineData(20338, true)]
    [InlineData(20259, true)]
    [InlineData(30414, true)]
    public void A_follower_takes_over_from_a_leader_with_late_heartbeats(ulong seed, bool isBusy) =>
        RunNarrow(seed, isBusy ? Traffic.LongWrites : Traffic.Idle);

    [Fact]
    public void A_new_leader_does_not_catch_up_over_the_full_line_of_the_old_one() =>
        RunNarrow(20406, Traffic.LongWrites);

    /// <summary>It would learn of the new leader a second late, and outbid it meanwhile.</summary>
    [Fact]
    public void A_voter_with_late_heartbeats_leaves_the_election_to_the_others() =>
        RunNarrow(40690, Traffic.LongWrites);

    [Fact]
    public void A_leader_steps_aside_if_only_its_line_to_a_waiting_follower_is_full() =>
        RunNarrow(20445, Traffic.LongWrites, Place.OneLink);

    /// <summary>Its burst leaves just when all lines slow down, so the next mark needs seconds to arrive.</summary>
    [Fact]
    public void A_member_whose_frames_still_arrive_stays_in_the_balancer() => Run(null, 648747057074);

    [Fact]
    public void A_group_drops_its_removed_leader_whose_keys_hang() => Run(
        new(Victim.Leader, Place.Actor, Manner.Hangs, Traffic.Idle, Stage.Shrinking)
        {
            Busy = NodeWorld.Tree,
            RemovesVictim = true,
        });

    /// <summary>Two of the three owners of a chunk have lost their power or have a disk that hangs.</summary>
    [Theory]
    [InlineData(702037)]
    [InlineData(702107)]
    [InlineData(475192270644)] // The second one is slow, so each skip would wait for the lease of the first.
    public void An_upload_takes_substitutes_for_silent_owners_in_time(ulong seed) => Run(Combination.Of(seed), seed);

    /// <summary>Its followers prove their reads slowly, although their disks are quick.</summary>
    [Fact]
    public void A_leader_whose_links_actor_crawls_is_replaced() => Run(null, seed: 701481);

    /// <summary>The master has a backlog in the next verdict too, before the overload shows at its successor.</summary>
    [Theory]
    [InlineData(536002556082)]
    [InlineData(536002556756)]
    [InlineData(737213837694)] // The overload shows at the third master only after six seconds.
    [InlineData(468192269896)] // One verdict takes its lines for blocked.
    public void An_overload_that_follows_the_clients_empties_no_load_balancer(ulong seed) =>
        Run(Combination.Of(seed), seed);

    [Fact]
    public void A_member_with_a_blocked_lane_leaves_the_load_balancer_without_a_trial() =>
        Run(Combination.Of(536002558411), 536002558411);

    /// <summary>Its followers prove their reads slowly, and that is no sign of slow disks.</summary>
    [Fact]
    public void A_leader_that_gets_no_question_in_time_is_replaced() => Run(Combination.Of(536002558022), 536002558022);

    [Theory]
    [InlineData(245223085450)] // It has led a log, whose backlog still fills its line.
    [InlineData(1133038806084)] // The verdict after the trial takes two seconds.
    [InlineData(425538783684)] // The first relief comes late, and no proofs arrive.
    [InlineData(1041038804937)] // Neither proofs nor further reliefs arrive.
    public void A_member_behind_a_full_line_leaves_the_load_balancer_in_time(ulong seed) =>
        Run(Combination.Of(seed), seed);

    [Fact]
    public void A_leader_whose_heartbeats_come_and_go_spoils_no_verdict() =>
        Run(Combination.Of(492820631490), 492820631490);

    [Fact]
    public void A_frame_that_is_lost_with_its_connection_delays_no_repetition() =>
        Run(Combination.Of(1137038805600), 1137038805600);

    [Fact]
    public void The_status_promises_no_spare_while_a_new_leader_inherits_a_backlog() =>
        Run(Combination.Of(245223085262), 245223085262);

    /// <summary>The link has just confirmed bytes from before its outage, and so looks very slow.</summary>
    [Fact]
    public void A_refused_repair_does_not_rest_for_minutes() => Run(Combination.Of(245223084434), 245223084434);

    [Theory]
    [InlineData(510191707731)] // Its delay looks like a distance, but is too long for a spare.
    [InlineData(510191707901)]
    [InlineData(839981803705)] // All members have that delay.
    public void The_status_is_true_beside_a_member_whose_links_actor_crawls(ulong seed) =>
        Run(Combination.Of(seed), seed);

    [Fact]
    public void A_spare_with_three_copies_is_quick_enough_for_the_ledger() =>
        Run(Combination.Of(534954385279), 534954385279);

    /// <summary>The first read of the probe arrives just before a turn of that actor.</summary>
    [Fact]
    public void A_member_whose_apply_actor_crawls_is_no_spare() => Run(Combination.Of(898006781725), 898006781725);

    /// <summary>Short messages cause fifty syncs a second, and the lines carry only 33 KiB/s.</summary>
    [Fact]
    public void The_reports_of_syncs_leave_room_for_heartbeats() => Run(Combination.Of(447778937913), 447778937913);

    private static void RunNarrow(ulong seed, Traffic traffic, Place place = Place.AllLinks)
    {
        var drawn = Combination.FaultOf(seed);
        Run(drawn with { Place = place, Manner = Manner.Crawls, Traffic = traffic }, seed);
    }

    private static void Run(Combination? combination, ulong seed = 1)
    {
        var faults = new PartialFaultWorld(seed, combination ?? Combination.FaultOf(seed));
        faults.Run();
        Assert.True(faults.World.Violations.Count == 0, string.Join('\n', faults.World.Violations));
    }
}
