using System.Text;
using Synod.Contracts;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.KeyValue.Commands;
using Synod.KeyValue.Outcomes;
using Synod.KeyValue.Requests;
using Synod.Simulation.Clients;
using Synod.Simulation.Load;
using Synod.Simulation.Nodes;

namespace Synod.Simulator.Removals;

/// <summary>Stores keys through one member, and removes them there with a single command.</summary>
/// <param name="member">The member. It never dies.</param>
/// <param name="keys">The number of keys.</param>
/// <param name="lease">The lease whose revocation removes the keys; 0 if a range does.</param>
internal sealed class Removal(Life member, int keys, long lease)
{
    private const int KeysPerCommand = 128;
    private const int LeaseSeconds = 120;

    private int _stored;

    public static ReadOnlySpan<byte> First => "r"u8;

    public static ReadOnlySpan<byte> End => "s"u8;

    public Life Member => member;

    public int Keys => keys;

    public long Lease => lease;

    public bool IsFilled => _stored == keys;

    public bool HasBegun { get; private set; }

    public bool IsAcknowledged { get; private set; }

    /// <summary>Whether a client has learned that the keys are gone, from the acknowledgement or from a read.</summary>
    public bool IsKnown { get; set; }

    /// <summary>The reads that have shown the keys after the request for their removal.</summary>
    public int OverlappingReads { get; set; }

    public void Fill()
    {
        if (lease == 0)
        {
            PutNext();
        }
        else
        {
            Write(writer => writer.LeaseGrant(new LeaseGrant(lease, LeaseSeconds)), PutNext);
        }
    }

    public void Begin(bool isDropped)
    {
        HasBegun = true;
        if (isDropped)
        {
            Acknowledge();
        }
        else if (lease == 0)
        {
            Write(static writer => writer.DeleteRange(new() { Key = First, RangeEnd = End }), Acknowledge);
        }
        else
        {
            Write(writer => writer.LeaseRevoke(lease), Acknowledge);
        }
    }

    public void Report(string violation) =>
        member.Machine.World.Judges.Verdicts.Add("removal", $"through {member.Name}, {violation}");

    private void Acknowledge()
    {
        IsAcknowledged = true;
        IsKnown = true;
    }

    private void PutNext()
    {
        var count = Math.Min(KeysPerCommand, keys - _stored);
        if (count == 0)
        {
            return;
        }
        Write(writer => WritePuts(writer, count), () =>
        {
            _stored += count;
            PutNext();
        });
    }

    private void WritePuts(CommandWriter writer, int count)
    {
        writer.Txn(new TxnShape(0, count, 0));
        for (var number = _stored; number < _stored + count; number++)
        {
            byte[] key = [.. First, .. Encoding.ASCII.GetBytes($"{number:d5}")];
            writer.Put(new() { Key = key, Value = ClientWrite.BytesOf(1), Lease = lease });
        }
    }

    private void Write(SideClient.Writing write, Action done) =>
        member.Node!.Submit(new SingleAttempt(this, SideClient.Encode(write), done));

    /// <summary>The client repeats nothing, because the member must forward its command to the next leader.</summary>
    private sealed class SingleAttempt(Removal removal, byte[] command, Action done) : WriteRequest(command)
    {
        public override void Applied(Outcome outcome, OrderedStore store)
        {
            if (outcome is ErrorOutcome refusal)
            {
                removal.Report($"a write is refused: {refusal.Error}");
                return;
            }
            done();
        }

        public override void Fail(Failure failure) => removal.Report($"a write fails: {failure}");
    }
}
