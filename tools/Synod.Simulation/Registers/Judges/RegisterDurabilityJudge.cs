using Synod.Contracts.Messages;
using Synod.Engine.Groups;
using Synod.Paxos;
using Synod.Registers.Deletion;
using Synod.Registers.Expiry;
using Synod.Registers.Messages;
using Synod.Registers.Moves;
using Synod.Registers.Repair;
using Synod.Registers.Scans;
using Synod.Simulation.Judges;
using Synod.Simulation.Registers.Nodes;
using Synod.Storage.Format;

namespace Synod.Simulation.Registers.Judges;

/// <summary>
/// Holds every sent message against the sender's disk. What a peer may rely on must be on the medium when the message
/// leaves. Other judges see an early message only after a rare sequence of crashes.
/// </summary>
internal sealed class RegisterDurabilityJudge
{
    private readonly Verdicts _verdicts;
    private readonly AcceptanceJudge _acceptances;
    private readonly RescanJudge _rescans;
    private readonly DurableRegisters[] _disks;

    /// <summary>The round of each PrepareAll. Its answer does not repeat it.</summary>
    private readonly Dictionary<(int Asker, ulong Ticket), ulong> _passes = [];
    private readonly Dictionary<(int Asker, ulong Ticket), List<Ballot>> _compared = [];
    private readonly Dictionary<(int Proposer, ulong Ticket), MovePage> _pages = [];

    /// <summary>The highest round that each node has begun: at all, and before its last start.</summary>
    private readonly Dictionary<(int Machine, uint Incarnation), (ulong Highest, ulong Earlier)> _proposed = [];
    private readonly uint[] _incarnations;
    private int _from;
    private int _to;
    private MessageKind _kind;

    public RegisterDurabilityJudge(RegisterWorld world)
    {
        var network = world.Network;
        _verdicts = world.Verdicts;
        _acceptances = new AcceptanceJudge(world);
        _rescans = new RescanJudge(world);
        _disks = [.. world.Machines.Select(machine => new DurableRegisters(machine, _acceptances))];
        _incarnations = new uint[network.Machines];
        network.OnSent += (from, to, _, frame) => Sent(from, to, frame);
    }

    private DurableRegisters Disk => _disks[_from];

    public void Started(RegisterMachine machine)
    {
        _disks[machine.Index].Started();
        foreach (var (disk, rounds) in _proposed.Where(each => each.Key.Machine == machine.Index).ToList())
        {
            _proposed[disk] = rounds with { Earlier = rounds.Highest };
        }
        if (machine.Medium.HasUnsynced(SegmentName.MarkFile))
        {
            _verdicts.Add("durability", $"{machine} runs with a journal mark that a power failure can damage");
        }
    }

    private void Sent(int from, int to, ReadOnlyMemory<byte> frame)
    {
        if (!SharedLinks.TryUnwrap(frame, out _, out var packet)
            || PacketStart.KindOf(packet.Span) != PacketKind.Registers)
        {
            return;
        }
        var reader = new ByteReader(packet);
        var header = RegisterPacketHeader.Read(ref reader);
        _from = from;
        _to = to;
        _incarnations[from] = header.Incarnation;
        while (!reader.IsAtEnd)
        {
            _kind = (MessageKind)reader.U8();
            // The first configuration needs no record.
            RequireUpTo("configuration", header.Configuration, Math.Max(Disk.Carry.Membership.Adopted, 1));
            Judge(header, reader.U64(), ref reader);
        }
        if (reader.IsBad)
        {
            _verdicts.Add("durability", $"n{from + 1} sends a {_kind} that the judge cannot read");
        }
    }

    private void Judge(RegisterPacketHeader header, ulong ticket, ref ByteReader reader)
    {
        switch (_kind)
        {
            case MessageKind.Promise:
                RequireMark(reader.U64());
                RequireReported(ref reader);
                return;
            case MessageKind.PromiseKnown:
                RequireMark(reader.U64());
                RequireAccepted(reader.Ballot());
                return;
            case MessageKind.Accepted:
                RequireAccepted(new Ballot(reader.U64(), new NodeId((uint)_to + 1), _incarnations[_to]));
                return;
            case MessageKind.Report:
                RequireReported(ref reader);
                return;
            case MessageKind.Chosen:
                // It depends on the disks of a quorum, and the judge of linearizability checks the read.
                if (!reader.Ballot().IsNone && reader.Flag())
                {
                    reader.Bytes();
                }

                return;
            case MessageKind.Page:
                foreach (var entry in ScanPage.TryRead(ref reader)!.Entries)
                {
                    RequireAccepted(entry.Accepted);
                }
                return;
            case MessageKind.PrepareAll or MessageKind.Compare or MessageKind.Confirm:
                _passes[(_from, ticket)] = _kind == MessageKind.PrepareAll ? reader.U64() : 0;
                RangeAnswer.TryReadQuestion(ref reader);
                return;
            case MessageKind.Compared:
                RequireMark(_passes[(_to, ticket)]);
                _acceptances.PromisedAll(_from, _passes[(_to, ticket)]);
                RangeAnswer.TryRead(ref reader);
                return;
            case MessageKind.Confirmed:
                foreach (var entry in RangeAnswer.TryRead(ref reader)!.Page.Entries)
                {
                    RequireAccepted(entry.Accepted);
                }
                return;
            case MessageKind.CompareBallots:
                var ballots = _compared[(_from, ticket)] = [];
                while (reader.Flag())
                {
                    ballots.Add(reader.Ballot());
                    reader.Bytes();
                }
                return;
            case MessageKind.BallotsCompared:
                if (reader.Flag())
                {
                    _compared[(_to, ticket)].ForEach(RequireAccepted);
                }
                return;
            case MessageKind.PreparePage:
                _pages[(_from, ticket)] = MovePage.TryRead(ref reader)!;
                RequireMark(_pages[(_from, ticket)].End.Round);
                return;
            case MessageKind.PagePromised or MessageKind.PageAccepted:
                RequireVotes(_pages[(_to, ticket)], PageVotes.TryRead(ref reader)!);
                return;
            case MessageKind.Ages:
                AgeRunCodec.TryRead(ref reader)!.ForEach(RequireAge);
                return;
            case MessageKind.Horizons:
                var horizons = HorizonState.Read(ref reader);
                _rescans.Told(_from, header.Configuration, horizons);
                // The common horizon is a fact about the cluster, which stays true if this node forgets it.
                RequireUpTo("horizon", horizons.Own, Disk.Carry.Horizons.Own);
                return;
            case MessageKind.Surveyed:
                var refused = reader.U64();
                RequireUpTo("refused round", refused, Disk.Carry.Membership.RefusedUpTo);
                _acceptances.PromisedAll(_from, refused);
                if (reader.Flag())
                {
                    RequireRewritten(header.Configuration);
                    _rescans.Completed(header.Configuration, Disk.Carry.Horizons);
                }
                return;
            case MessageKind.Settled or MessageKind.Collect:
                // A node that still asks the old members could get a removed value back from them.
                RequireRewritten(header.Configuration);
                break;
            case MessageKind.Traced:
                RequireMark(reader.Ballot().Round);
                reader.U64();
                while (reader.Flag())
                {
                    reader.Bytes();
                }
                return;
            case MessageKind.Prepare or MessageKind.PrepareKnown or MessageKind.ConditionalAccept:
                RequireNewRound(header.Incarnation, reader.U64());
                break;
            case MessageKind.Forward or MessageKind.ForwardStep or MessageKind.ForwardPatch:
            case MessageKind.Accept or MessageKind.AcceptKnown or MessageKind.AcceptPatch or MessageKind.ConditionHolds:
                RequireMark(reader.U64());
                break;
        }
        RegisterMessageFields.SkipRest(ref reader, _kind);
    }

    private void RequireReported(ref ByteReader reader)
    {
        var accepted = reader.Ballot();
        RequireAccepted(accepted);
        if (!accepted.IsNone && reader.Flag())
        {
            reader.Bytes();
        }
    }

    private void RequireVotes(MovePage page, PageVotes votes)
    {
        RequireMark(page.End.Round);
        foreach (var (i, vote) in votes.Votes.Index())
        {
            RequireAccepted(vote switch
            {
                PageVote.Same => page.Entries[i].Accepted,
                PageVote.Accepted => page.BallotOf(i),
                _ => Ballot.None,
            });
        }
    }

    private void RequireAccepted(Ballot ballot)
    {
        if (!ballot.IsNone && !Disk.HasAccepted(ballot))
        {
            _verdicts.Add("durability", $"n{_from + 1} sends a {_kind} with the value of {ballot}; its disk lacks it");
        }
    }

    private void RequireAge(AgeRun run) => RequireUpTo(
        "age", (ulong)run.Least.TotalMilliseconds,
        (ulong)(Disk.AgeAt(run.First) + AcceptanceJudge.Rounding).TotalMilliseconds);

    private void RequireRewritten(ulong configuration) =>
        RequireUpTo("rewrite", configuration, Math.Max(Disk.Carry.Membership.Rewritten, 1));

    /// <summary>The mark covers the rounds that a node has used or promised.</summary>
    private void RequireMark(ulong round) => RequireUpTo("round", round, Disk.Carry.Mark);

    /// <summary>A round that is used again does harm only if it meets the same register, which is rare.</summary>
    /// <remarks>A plain Accept begins no round. It can repeat a stored value for a peer that lacked a base.</remarks>
    private void RequireNewRound(uint incarnation, ulong round)
    {
        RequireMark(round);
        var (highest, earlier) = _proposed.GetValueOrDefault((_from, incarnation));
        if (round <= earlier)
        {
            _verdicts.Add("durability", $"n{_from + 1} begins round {round}, after {earlier} before its restart");
        }
        _proposed[(_from, incarnation)] = (Math.Max(highest, round), earlier);
    }

    private void RequireUpTo(string what, ulong told, ulong durable)
    {
        if (told > durable)
        {
            _verdicts.Add("durability", $"n{_from + 1} sends a {_kind} with the {what} {told}; its disk has {durable}");
        }
    }
}
