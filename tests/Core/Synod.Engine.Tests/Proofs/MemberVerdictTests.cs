using Synod.Engine.Lifecycle;
using Synod.Engine.Proofs;
using Synod.Paxos;

namespace Synod.Engine.Tests.Proofs;

public sealed class MemberVerdictTests
{
    private static readonly StoreName Store = StoreName.Objects;
    private static readonly CopyProof Sound = new(Store.Number, StoreCondition.Ready);
    private static readonly CopyProof Filling = Sound with { Condition = StoreCondition.Incomplete };
    private static readonly CopyProof Hanging = Sound with { Missing = ProofStep.Journal };
    private static readonly CopyProof Stopped = Sound with { Condition = StoreCondition.Stopped };

    [Fact]
    public void A_member_counts_only_with_every_step_of_every_store()
    {
        var verdict = Of(Sound, Hanging, Stopped, null, Sound with { IsDiskFull = true }, Sound with { Store = 9 });

        Assert.Equal(Ids(1), verdict.Able(verdict.Members));
        Assert.Equal(Ids(1, 2, 3, 5, 6), verdict.Able(verdict.Members, StoreName.Keys));
    }

    [Fact]
    public void A_slow_member_is_no_spare_but_holds_up_no_change()
    {
        var verdict = Of(Sound, Sound, Sound with { IsSlow = true });

        Assert.Equal(Ids(1, 2), verdict.Able(verdict.Members));
        Assert.True(verdict.CanJoin(new(3), Ids(1, 2)));
        Assert.True(verdict.CanRemove(new(1), Ids(2, 3)));
    }

    [Fact]
    public void A_removal_does_not_count_on_a_drained_member()
    {
        var sound = Of(Sound, Sound, Sound);
        var verdict = sound with { Proofs = [sound.Proofs[0] with { MayStop = true }, .. sound.Proofs.Skip(1)] };

        Assert.False(verdict.CanRemove(new(2), Ids(1, 3)));
        Assert.True(verdict.CanRemove(new(1), Ids(2, 3)));
    }

    [Fact]
    public void One_missing_link_costs_its_receiver() =>
        Assert.Equal(Ids(1, 2), Cut(Of(Sound, Sound, Sound), (2, 3)).Able(Ids(1, 2, 3)));

    [Fact]
    public void A_member_that_reaches_no_other_costs_only_itself() =>
        Assert.Equal(Ids(1, 3), Cut(Of(Sound, Sound, Sound), (2, 1), (2, 3)).Able(Ids(1, 2, 3)));

    [Fact]
    public void No_two_able_members_lack_a_link_whichever_links_fail()
    {
        uint[] numbers = [1, 2, 3, 4];
        var links = numbers.SelectMany(one => numbers.Except([one]).Select(other => (one, other))).ToList();
        for (var failed = 0; failed < 1 << links.Count; failed++)
        {
            var cut = links.Where((_, place) => ((failed >> place) & 1) == 1).ToArray();

            var able = Cut(Of(Sound, Sound, Sound, Sound), cut).Able(Ids(numbers));

            Assert.DoesNotContain(cut, link => able.Contains(new(link.one)) && able.Contains(new(link.other)));
            Assert.InRange(able.Count, Math.Max(1, numbers.Length - cut.Length), numbers.Length);
        }
    }

    [Fact]
    public void A_learner_needs_the_steps_and_the_links_that_the_voters_have()
    {
        Assert.True(Of(Sound, Sound, null, Filling).CanJoin(new(4), Ids(1, 2, 3)));
        Assert.False(Of(Sound, Sound, Sound, Hanging).CanJoin(new(4), Ids(1, 2, 3)));
        Assert.False(Cut(Of(Sound, Sound, null, Filling), (4, 2)).CanJoin(new(4), Ids(1, 2, 3)));
    }

    [Fact]
    public void A_store_that_is_broken_everywhere_prevents_no_change()
    {
        var verdict = Of(Stopped, Stopped, Stopped, Stopped);

        Assert.True(verdict.CanJoin(new(4), Ids(1, 2, 3)));
        Assert.False(verdict.AwaitsCopies(Ids(1, 2, 3)));
        Assert.True(verdict.CanRemove(new(1), Ids(2, 3)));
    }

    [Fact]
    public void A_third_vote_waits_for_the_second_copy_unless_that_takes_no_writes()
    {
        Assert.True(Of(Sound, Filling).AwaitsCopies(Ids(1, 2)));
        Assert.False(Of(Sound, Filling with { IsDiskFull = true }).AwaitsCopies(Ids(1, 2)));
        Assert.False(Of(Sound, Filling with { Missing = ProofStep.Files }).AwaitsCopies(Ids(1, 2)));
        Assert.False(Of(Sound, Sound, Sound, Filling).AwaitsCopies(Ids(1, 2, 3, 4)));
    }

    [Fact]
    public void A_running_member_stays_until_a_majority_of_the_others_has_every_store()
    {
        Assert.False(Of(Sound, Sound, Filling).CanRemove(new(2), Ids(1, 3)));
        Assert.False(Of(Sound, Sound, Hanging).CanRemove(new(2), Ids(1, 3)));
        Assert.False(Cut(Of(Sound, Sound, Sound), (1, 3)).CanRemove(new(2), Ids(1, 3)));
        Assert.True(Of(Sound, Sound, Hanging).CanRemove(new(3), Ids(1, 2)));
    }

    [Fact]
    public void A_member_that_is_down_can_always_be_removed() =>
        Assert.True(Of(Sound, null, Filling).CanRemove(new(2), Ids(1, 3)));

    [Fact]
    public void A_member_that_only_a_peer_hears_is_not_down() =>
        Assert.False((Of(Sound, null, Hanging) with { HeardByOthers = Ids(2) }).CanRemove(new(2), Ids(1, 3)));

    [Fact]
    public void A_full_disk_can_take_over_only_from_another_full_one()
    {
        var full = Sound with { IsDiskFull = true };

        Assert.False(Of(Sound, Sound, full).CanRemove(new(2), Ids(1, 3)));
        Assert.True(Of(Sound, full, full).CanRemove(new(2), Ids(1, 3)));
    }

    [Fact]
    public void An_overload_is_shared_only_if_all_voters_work_and_no_majority_is_quick()
    {
        Assert.True(IsShared(ProofStep.CatchUp, ProofStep.CatchUp, ProofStep.CatchUp));
        Assert.True(IsShared(ProofStep.CatchUp, ProofStep.CatchUp, null));
        Assert.False(IsShared(ProofStep.CatchUp, null, null));
        Assert.False(IsShared(ProofStep.CatchUp, ProofStep.Journal, ProofStep.Journal));

        static bool IsShared(params ProofStep?[] missing)
        {
            var sound = Of(Sound, Sound, Sound);
            var proofs = sound.Proofs.Zip(
                missing, static (proof, step) => proof with { Copies = [new(0, StoreCondition.Ready, step)] });
            return (sound with { Proofs = [.. proofs], Waiting = [(new(1), 0)] }).SharesOverload(new(1), sound.Members);
        }
    }

    private static List<NodeId> Ids(params uint[] numbers) => [.. numbers.Select(static number => new NodeId(number))];

    /// <summary>Sound keys and links, and these copies of the objects. Null is a member that is down.</summary>
    private static MemberVerdict Of(params CopyProof?[] copies)
    {
        var members = copies.Select(static (_, place) => new NodeId((uint)place + 1)).ToList();
        var running = members.Zip(copies).Where(static each => each.Second is not null).ToList();
        var links = running.ConvertAll(static each => new LinkProof(each.First, LinkResult.Proved));
        var proofs = running.ConvertAll(each => new Proof(each.First, [Sound with { Store = 0 }, each.Second!], links));
        return new MemberVerdict(members, [StoreName.Keys, Store], proofs);
    }

    private static MemberVerdict Cut(MemberVerdict verdict, params (uint From, uint To)[] links) => verdict with
    {
        Proofs =
        [
            .. verdict.Proofs.Select(proof => proof with
            {
                Links = [.. proof.Links.Where(link => !links.Contains((link.From.Number, proof.Member.Number)))],
            }),
        ],
    };
}
