using System.Text;
using Synod.Contracts.Messages;
using Synod.Paxos;
using Synod.Paxos.Registers;
using Synod.Registers.Expiry;
using Synod.Registers.Storage;
using Synod.Simulation.Disk;
using Synod.Simulation.Registers.Nodes;
using Synod.Storage.Format;

namespace Synod.Simulation.Registers.Judges;

/// <summary>What the journal of one acceptor has made durable, including what was later trimmed.</summary>
internal sealed class DurableRegisters(RegisterMachine machine, AcceptanceJudge judge)
{
    private readonly HashSet<Ballot> _accepted = [];

    /// <summary>By the position of a stamp: the earliest running time from which the node has counted.</summary>
    private readonly Dictionary<ulong, ulong> _countedSince = [];
    private readonly ExpiryClock _unusedExpiries = new(0);
    private RegisterCarry _carry;

    /// <summary>Only from the running process. A torn record that recovery has discarded can be ahead of it.</summary>
    private RegisterCarry _ofProcess;

    /// <summary>The highest mark, running time, horizons and configuration.</summary>
    public RegisterCarry Carry => _carry;

    /// <summary>A ballot belongs to one register, so the key is not needed.</summary>
    public bool HasAccepted(Ballot ballot) => _accepted.Contains(ballot);

    /// <summary>The age of a time to live that the node would recover, by the position of its stamp.</summary>
    public TimeSpan AgeAt(ulong position) => TimeSpan.FromMilliseconds(
        _carry.RunningTime - Math.Min(_carry.RunningTime, _countedSince.GetValueOrDefault(position, ulong.MaxValue)));

    public void Started()
    {
        _ofProcess = default;
        DurableRecords.Follow(machine.Medium, machine.Identity, Take);

        // A checkpoint can have a raised count that the journal lacks. The node has had no turn yet.
        foreach (var recovered in machine.Process!.Node!.Expiries.Entries)
        {
            CountFrom(recovered.Stamp, (ulong)(recovered.Since - default(Instant)).TotalMilliseconds);
        }
    }

    private void Take(RecordHeader header, ReadOnlyMemory<byte> payload)
    {
        if (header.Kind == RecordKind.Host)
        {
            Check.That(StateRecordCodec.TryApply(payload, table: null, _unusedExpiries, ref _carry));
            if (machine.Process is { IsRunning: true })
            {
                Check.That(StateRecordCodec.TryApply(payload, table: null, _unusedExpiries, ref _ofProcess));
            }
            TakeAcceptances(header, payload);
        }
        else if (RegisterCarry.TryRead(payload, out var carry))
        {
            _carry = _carry with
            {
                Mark = Math.Max(_carry.Mark, carry.Mark),
                RunningTime = Math.Max(_carry.RunningTime, carry.RunningTime),
                Membership = _carry.Membership.Max(carry.Membership),
                Horizons = _carry.Horizons.Max(carry.Horizons),
            };
        }
    }

    /// <summary>A table would show only the last of several acceptances of a key in one record.</summary>
    private void TakeAcceptances(RecordHeader header, ReadOnlyMemory<byte> record)
    {
        var reader = new ByteReader(record);
        StoredProposal? last = null;
        while (!reader.IsAtEnd)
        {
            switch (reader.U8())
            {
                case StateRecordCodec.State or StateRecordCodec.StateInTransaction:
                    last = TakeState(header, isPatch: false, ref reader);
                    break;
                case StateRecordCodec.PatchedState:
                    last = TakeState(header, isPatch: true, ref reader);
                    break;
                case StateRecordCodec.ExpiresSince when last is not null:
                    TakeCount(last, since: reader.U64());
                    break;
                case StateRecordCodec.Removed:
                    reader.Bytes();
                    break;
                case var kind:
                    for (var i = 0; i < NumbersOf(kind); i++)
                    {
                        reader.U64();
                    }
                    break;
            }
        }
        Check.That(!reader.IsBad);
    }

    private StoredProposal? TakeState(RecordHeader header, bool isPatch, ref ByteReader reader)
    {
        var key = Encoding.Latin1.GetString(reader.Bytes().Span);
        reader.Ballot();
        var ballot = reader.Ballot();
        if (ballot.IsNone)
        {
            return null;
        }
        var baseBallot = isPatch ? reader.Ballot() : Ballot.None;
        var value = reader.Bytes();
        var proposals = machine.World.Proposals;
        if (isPatch)
        {
            if (proposals.Find(key, baseBallot) is not { } basis)
            {
                return null; // A torn write has lost the record of the base, so recovery discards this one too.
            }
            var patch = new Patch(baseBallot, value);
            var patched = new byte[patch.LengthFrom(basis.Value.Length)!.Value];
            patch.Apply(basis.Value.Span, patched);
            value = patched;
        }
        var proposal = new StoredProposal(key, ballot, value, header.Configuration);
        if (_accepted.Add(ballot))
        {
            judge.Accepted(machine, header.Number, proposal);
        }
        proposals.Add(machine, proposal);
        return proposal;
    }

    private void TakeCount(StoredProposal proposal, ulong since)
    {
        CountFrom(proposal.Head.ExpiryStamp, since);
        if (machine.Process is { IsRunning: true })
        {
            judge.Counted(machine, proposal, TimeSpan.FromMilliseconds((long)_ofProcess.RunningTime - (long)since));
        }
    }

    private void CountFrom(ulong stamp, ulong since)
    {
        var position = AgeRuns.PositionOf(stamp);
        _countedSince[position] = Math.Min(since, _countedSince.GetValueOrDefault(position, since));
    }

    private static int NumbersOf(byte kind) => kind switch
    {
        StateRecordCodec.Membership => 3,
        StateRecordCodec.Horizons => 2,
        _ => 1,
    };
}
