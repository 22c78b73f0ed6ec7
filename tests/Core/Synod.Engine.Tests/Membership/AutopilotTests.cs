using Synod.Contracts;
using Synod.Engine.Lifecycle;
using Synod.Engine.Membership;
using Synod.Engine.Proofs;
using Synod.Engine.Tests.Lifecycle;
using Synod.Paxos;

namespace Synod.Engine.Tests.Membership;

/// <summary>
/// A cluster is written as one word for each member: V votes and L learns; then x is dead, ? has just gone silent,
/// ! stops, and a digit is its zone. A k before the last sign keeps its vote. Member 1 leads.
/// </summary>
public sealed class AutopilotTests
{
    [Theory]
    [InlineData("V V V L", null)]
    [InlineData("V L L", "V L V")] // The newest instance stays longest.
    [InlineData("V V V? L", null)]
    [InlineData("V V Vx L", "V V V V")]
    [InlineData("V V Vx V", "V V L V")]
    [InlineData("V V Vx", null)] // Only its return could help after another failure.
    [InlineData("V V V Vx Vx", "V V V L V")]
    [InlineData("V V V! L", "V V V V")]
    [InlineData("V V V! L!", "V V L L")]
    [InlineData("V V! V?", "V V L")]
    [InlineData("V! V! V!", null)]
    [InlineData("V! L", "V V")]
    [InlineData("V V V V", "V L V V")]
    [InlineData("V1 V1 V2 L2", null)]
    [InlineData("V1 V1 V2 L3", "V V V V")]
    [InlineData("V2 V1 V1 V3", "V L V V")]
    [InlineData("V V V Lx", "V V V -")]
    [InlineData("V V V L?", null)]
    [InlineData("V! V! Vx", null)] // The third one may be restarting, and the only one that stays.
    [InlineData("V V Vk?", null)]
    [InlineData("V V V V Vk?", null)]
    [InlineData("V V Vkx", "V V L")]
    [InlineData("V V Vk? L", "V V V V")]
    [InlineData("V V Vk? V", "V V L V")]
    [InlineData("V V! Vk?", "V V L")]
    public void The_leader_takes_one_safe_step(string cluster, string? next) =>
        Assert.Equal(next, RolesOf(Autopilot.Next(ViewOf(cluster))));

    [Theory]
    [InlineData(4.9, true, null)]
    [InlineData(5, true, "V V L L")]
    [InlineData(1, false, "V V L L")]
    public void A_stopping_voter_waits_for_further_proofs_of_its_successor(double seconds, bool keepsUp, string? next)
    {
        var (view, voter, learner) = (ViewOf("V V V! L"), new NodeId(3), new NodeId(4));
        var seen = view.Presence!.Members.ToDictionary();
        seen[voter] = seen[voter] with { Stopping = TimeSpan.FromSeconds(seconds) };
        seen[learner] = seen[learner] with { Behind = TimeSpan.FromSeconds(2) };
        view = view with
        {
            KeepingUp = [.. view.KeepingUp.Where(member => keepsUp || member != learner)],
            Verdict = new MemberVerdict([learner], [StoreName.Keys], [new Proof(learner, [], [])]),
            Presence = view.Presence with { Members = seen },
        };

        Assert.Equal(next, RolesOf(Autopilot.Next(view)));
    }

    [Theory]
    [InlineData("V V V", true)]
    [InlineData("L V V V", true)]
    [InlineData("L V V", false)]
    [InlineData("L V V V?", false)]
    [InlineData("V V V Vx", false)]
    [InlineData("V V Vx", true)]
    public void A_member_is_ready_only_when_no_vote_is_to_be_replaced(string cluster, bool hasSettled) =>
        Assert.Equal(hasSettled, Autopilot.HasSettled(ViewOf(cluster)));

    [Theory]
    [InlineData("V! V V", true)]
    [InlineData("V! V V V V", true)]
    [InlineData("V! V V L!", true)]
    [InlineData("V! V V L", false)]
    [InlineData("V! V V!", false)]
    [InlineData("V! V V?", false)]
    [InlineData("V! V V V", false)]
    [InlineData("V!", false)]
    public void A_voter_stops_with_its_vote_only_if_that_weakens_nothing(string cluster, bool keeps) =>
        Assert.Equal(keeps, Autopilot.CanKeepVote(ViewOf(cluster), new NodeId(1)));

    [Theory]
    [InlineData("V V V! V", "V V L V")]
    [InlineData("V V Vx L", "V V V V")]
    public void Votes_move_although_no_voter_has_all_chunks(string cluster, string? next) =>
        Assert.Equal(next, RolesOf(Autopilot.Next(ViewOf(cluster) with { ChunkHolders = [] })));

    [Fact]
    public void A_removed_voter_waits_for_its_chunks_also_after_a_further_change()
    {
        var view = ViewOf("V V V V");
        var list = view.List.With(view.List.Members[0] with { Role = MemberRole.Leaving });
        view = view with { List = list.With(list.Members[1] with { Role = MemberRole.Leaving }), ChunkHolders = [] };
        Assert.False(Autopilot.HasTransferredVotes(view));
        Assert.False(Autopilot.HasTransferredVotes(view with { ChunkHolders = [new NodeId(3)] }));
        Assert.True(Autopilot.HasTransferredVotes(view with { ChunkHolders = [new NodeId(3), new NodeId(4)] }));
    }

    /// <summary>The last voter of the cluster has lost its vote, and no other one has its chunks.</summary>
    [Theory]
    [InlineData("V V", 10, false, true)]
    [InlineData("V V V", 10, false, true)]
    [InlineData("V V", 9, false, false)] // The voters may still copy the chunks.
    [InlineData("V V", 10, true, false)] // The registers need its disk, and it would empty them.
    [InlineData("V V!", 10, false, false)]
    [InlineData("V Vx", 10, false, false)]
    [InlineData("V V V V", 10, false, false)] // It would get no vote.
    public void A_leaving_member_that_runs_is_dropped_to_take_a_free_vote(
        string cluster, int seconds, bool areRegistersChanging, bool isDropped)
    {
        var view = ViewOf(cluster);
        var leaving = view.List.Members[^1] with { Role = MemberRole.Leaving };
        var seen = view.Presence!.Members.ToDictionary();
        seen[leaving.Id] = seen[leaving.Id] with { Stranded = TimeSpan.FromSeconds(seconds) };
        view = view with
        {
            List = view.List.With(leaving),
            ChunkHolders = [],
            AreRegistersChanging = areRegistersChanging,
            Presence = view.Presence with { Members = seen },
        };
        Assert.Equal(isDropped, LeaderSteps.Next(view) is { } next && next.Find(leaving.Id) is null);
    }

    [Fact]
    public void A_note_is_read_back_and_a_cut_one_is_refused()
    {
        var bytes = new MemberNote("a", "b", IsStopping: true) { KeepsVote = true, Excused = new NodeId(2) }.ToBytes();
        Assert.True(MemberNote.Read(bytes) is { KeepsVote: true, Excused.Number: 2 });
        Assert.Null(MemberNote.Read(bytes[..^1]));
    }

    [Fact]
    public void A_new_member_is_not_ready_before_it_knows_the_stores() =>
        Assert.False(Autopilot.HasSettled(ViewOf("L V V V") with { Stores = StoreCatalogue.Empty }));

    [Theory]
    [InlineData(false, "V V V -")]
    [InlineData(true, null)]
    public void A_new_leader_continues_the_count_for_a_learner_that_it_has_never_heard(bool wasHeard, string? next)
    {
        var (view, wire, now) = (ViewOf("V V V L?"), new ScriptedPeers(), new Instant(1));
        var (old, young) = (TrackerOf(2), TrackerOf(1));
        for (var tenth = 0; tenth < 610; tenth++)
        {
            old.Count(now += TimeSpan.FromSeconds(0.1), view);
        }
        young.Count(now, view);
        if (wasHeard)
        {
            young.Take(new NodeId(4), new MemberNote("", "", IsStopping: false));
        }
        young.Count(now + TimeSpan.FromSeconds(0.1), view);
        wire.OnSent = (_, bytes) => young.Take(new NodeId(2), MemberNote.Read(bytes)!);
        old.LinkUp(new NodeId(1));
        old.Turn(now);

        Assert.Equal(next, RolesOf(Autopilot.Next(view with { Presence = young.Presence })));

        PresenceTracker TrackerOf(uint self) => NewTracker(self, view.List, wire);
    }

    [Theory]
    [InlineData("V V V L?", 60)]
    [InlineData("V V V", 0)]
    public void A_node_without_a_leader_takes_over_the_silence_of_a_listed_member(string members, int seconds)
    {
        var young = NewTracker(1, ViewOf(members).List, new ScriptedPeers());
        var silent = new NodeId(4);
        var note = new MemberNote("", "", IsStopping: false) { Silences = [(silent, TimeSpan.FromMinutes(1))] };

        young.Take(new NodeId(2), note);

        Assert.Equal(seconds, young.Presence.Members.GetValueOrDefault(silent).Behind.TotalSeconds);
    }

    /// <summary>Only the line between 2 and 5 is cut. After the restart of 1, its link to 2 comes up first.</summary>
    [Fact]
    public void A_voter_that_is_heard_before_the_first_leader_does_not_inherit_a_silence()
    {
        var (view, now, live) = (ViewOf("V V V V V?"), new Instant(1), new NodeId(5));
        var (young, note) = (NewTracker(1, view.List, new ScriptedPeers()), new MemberNote("", "", IsStopping: false));
        young.Turn(now);
        young.LinkUp(new NodeId(2));
        young.Take(new NodeId(2), note with { Silences = [(live, TimeSpan.FromMinutes(1))] });
        foreach (var peer in view.List.Voters.Voters.Skip(2))
        {
            young.LinkUp(peer);
            young.Take(peer, note);
        }

        young.Count(now, view); // The voter lags in the first view.

        Assert.Null(RolesOf(Autopilot.Next(view with { Presence = young.Presence })));
    }

    [Fact]
    public void A_former_voter_of_registers_is_removed()
    {
        var registers = new StoreStatus(StoreName.Registers, StoreCondition.Ready);
        var view = ViewOf("V V V!") with { Stores = new StoreCatalogue([new StoreReport(new NodeId(1), [registers])]) };
        Assert.Equal("V V -", RolesOf(Autopilot.Next(view)));
    }

    [Fact]
    public void Numbers_are_used_again_in_turn_but_no_id_or_incarnation()
    {
        var list = Lists.Founded(3);
        List<MemberEntry> all = [];
        for (var n = 10u; n < 1000; n++)
        {
            var enrol = new EnrolMember("n1", "http://n1:1", new DataIdentity(n));
            list = MemberChangeRules.Judge(new MembershipView(list, []), enrol).Next!;
            all.Add(list.Members.Single(member => member.Identity == enrol.Identity));
            list = MemberListCodec.Read(MemberListCodec.Write(all.Count > 60 ? list.Without(all[^61]) : list))!;
            Assert.Distinct(list.Members.Select(member => member.Name));
        }
        Assert.Distinct(all.Select(member => member.PublicId));
        Assert.Distinct(all.Select(member => member.Incarnation));
        Assert.All(all.Chunk(250), part => Assert.Distinct(part.Select(member => member.Id)));
    }

    private static string? RolesOf(MemberList? list) => list is null ? null : string.Join(
        ' ', list.Members.Select(m => m.IsVoter ? 'V' : m.Role == MemberRole.Learner ? 'L' : '-'));

    private static MembershipView ViewOf(string cluster)
    {
        var (words, list) = (cluster.Split(' '), Lists.Founded(1));
        list = words.Skip(1).Aggregate(
            list, (grown, word) => grown.Grown(word[0] == 'V' ? MemberRole.Voter : MemberRole.Learner));
        list = words[0][0] == 'V' ? list : list.With(list.Members[0] with { Role = MemberRole.Learner });
        var seen = list.Members.Zip(words).ToDictionary(each => each.First.Id, each => PresenceOf(each.Second));
        return new MembershipView(list, [.. seen.Where(each => each.Value.Behind == default).Select(each => each.Key)])
        {
            Presence = new PresenceView(new NodeId(1), new AutopilotOptions(), TimeSpan.FromSeconds(1), seen),
            Stores = new StoreCatalogue([.. list.Members.Select(member => new StoreReport(member.Id, []))]),
        };
    }

    private static MemberPresence PresenceOf(string word)
    {
        var absence = TimeSpan.FromSeconds(word[^1] switch { 'x' => 60, '?' => 1, _ => 0 });
        var keepsVote = word.Contains('k');
        var note = new MemberNote(string.Concat(word.Where(char.IsDigit)), "", keepsVote || word[^1] == '!')
        {
            KeepsVote = keepsVote,
        };
        return new MemberPresence(note, absence, absence);
    }

    private static PresenceTracker NewTracker(uint self, MemberList list, ScriptedPeers wire) => new(
        new NodeOptions { Self = new NodeId(self), ClusterId = 1, Identity = new(self), Members = [] }, new(),
        new MemberBoard(static () => { }) { List = list }, wire);
}
