using Google.Protobuf;
using Synod.Engine.Requests;
using Synod.KeyValue.Leases;
using Synod.KeyValue.Requests;
using Synod.Protocol.Etcd;
using Synod.Simulation.Time;
using Synod.Simulator.Apis;
using Synod.Simulator.Slices;

namespace Synod.Simulator.Removals;

/// <summary>Counts the keys of a removal and renews their lease, until the keys are gone.</summary>
internal sealed class RemovalReader(Removal removal, Chance chance)
{
    /// <summary>Whether a read that began after the acknowledgement was answered.</summary>
    public bool IsDone { get; private set; }

    public void Ask()
    {
        if (removal.Lease != 0)
        {
            removal.Member.Node!.Submit(new Renewal(removal, removal.IsKnown));
        }
        var request = new RangeRequest
        {
            Key = ByteString.CopyFrom(Removal.First),
            RangeEnd = ByteString.CopyFrom(Removal.End),
            Limit = chance.Between(1, 100),
            CountOnly = chance.OneIn(2),
            Serializable = chance.OneIn(4),
        };
        Await(new Read(new SlicedCall(removal.Member, request), removal.IsKnown, removal.IsAcknowledged));
    }

    private void Await(Read read) => removal.Member.Deliver(chance.Milliseconds(1, 30), () =>
    {
        if (read.Call.Status is null)
        {
            Await(read);
            return;
        }
        if (read.Call.Response is RangeResponse response)
        {
            Judge(response.Count, read.MustBeEmpty);
            IsDone = read.IsLast;
        }
        read.Call.Dispose();
        if (!IsDone)
        {
            Ask();
        }
    });

    private void Judge(long count, bool mustBeEmpty)
    {
        if (count == 0 && removal.HasBegun)
        {
            removal.IsKnown = true;
        }
        else if (mustBeEmpty)
        {
            removal.Report($"a read shows {count} keys after their removal");
        }
        else if (count != removal.Keys)
        {
            removal.Report($"a read shows {count} of {removal.Keys} keys");
        }
        else if (removal.HasBegun)
        {
            removal.OverlappingReads++;
        }
    }

    private sealed record Read(SlicedCall Call, bool MustBeEmpty, bool IsLast);

    private sealed class Renewal(Removal removal, bool mustBeGone) : LeaseRequest([removal.Lease], renews: true)
    {
        public override void Answered(long revision, IReadOnlyList<LeaseAnswer> leases, TimeSpan age)
        {
            if (mustBeGone && leases[0].State == LeaseState.Alive)
            {
                removal.Report("a lease is renewed after its revocation");
            }
        }

        public override void Fail(Failure failure) => removal.Member.Machine.World.Scheduler.Say($"renewal: {failure}");
    }
}
