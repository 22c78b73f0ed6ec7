using Google.Protobuf;
using Synod.Api.Etcd.Hosting;
using Synod.Api.Etcd.Protocol;
using Synod.Engine.Requests;
using Synod.KeyValue;
using Synod.Protocol.Etcd;
using Synod.Simulation.Clients;
using Synod.Simulation.Load;
using Synod.Simulation.Worlds;

namespace Synod.Simulator.Slices;

/// <summary>
/// One call in a random world. Its answer must be that of the <see cref="RangeModel"/> at the revision in its header.
/// The judges of the history check that revision, because each call is also an operation on one of their keys.
/// </summary>
internal sealed class JudgedCall(World world, CallKind kind, Operation operation, IMessage request)
{
    private static readonly GrpcStatus[] s_refusals =
    [
        .. new[] { Failure.TooManyRequests, Failure.NoLeader, Failure.NoSpace, Failure.NotServing, Failure.NotMember }
            .Select(EtcdErrors.Of),
    ];

    /// <summary>Any member may have acknowledged what it has applied, so a linearizable call must see that.</summary>
    private readonly long _revisionMin = operation.Kind == OperationKind.GetSerializable
        ? operation.Life.Node!.State.Store.CurrentRevision : world.Judges.ReferenceHistory.Revision;

    private readonly int _firstList = world.Judges.Leases.Lists.Count - 1;

    public CallKind Kind => kind;

    public SlicedCall Call { get; } = new(operation.Life, request);

    /// <summary>Enters the end of the call into the history.</summary>
    public void End(GrpcStatus status)
    {
        var past = RangeRequests.RangesOf(request).Select(static range => range.Revision).Where(static at => at > 0);
        var isRefused = s_refusals.Contains(status)
            || (status == EtcdErrors.Compacted && past.Any(at => at < Call.Life.Node!.State.Store.CompactedRevision))
            || (status == EtcdErrors.FutureRevision && past.Any(at => at > _revisionMin));
        var isUnknown = status.Code is GrpcCode.Unavailable or GrpcCode.Cancelled || IsDoneWithoutAnswer(status);
        Require(status.IsOk || isRefused || isUnknown || Call.Life.Machine.HasRotten, () => $"ends with {status}");
        (operation.Revision, operation.Changed) = (Call.Revision, status.IsOk && !operation.IsRead);
        world.History.Answer(operation, status.IsOk ? Ending.Done : isRefused ? Ending.NotDone : Ending.Unknown);
    }

    public void Judge(RangeModel model)
    {
        var (reference, key) = (world.Judges.ReferenceHistory, KeyCode.Of(ClientWrite.KeyOf(operation.Key)));
        if (Call.Response is not { } response)
        {
            var isChosen = !operation.IsRead && reference.Events.Any(e => e.Key == key && e.Number == operation.Number);
            var isRight = isChosen ? operation.Ending == Ending.Unknown : !IsDoneWithoutAnswer(Call.Status);
            Require(isRight, () => $"ends with {Call.Status}, although its write is {(isChosen ? "" : "not ")}chosen");
            return;
        }
        var (revision, before) = (Call.Revision, operation.IsRead ? Call.Revision : Call.Revision - 1);
        Require(before >= _revisionMin && revision <= reference.Revision, () => $"began at revision {_revisionMin}");
        var found = reference.At(key, before);
        (operation.Found, operation.FoundRevision) = (found.Number, found.Revision);
        switch (request, response)
        {
            case (RangeRequest range, RangeResponse got):
                var expected = model.Run(range, model.At(revision), revision);
                expected.Header = got.Header;
                Require(expected.Equals(got), () => $"gets {got} instead of {expected}");
                break;
            case (TxnRequest txn, TxnResponse got):
                var (answer, after) = model.Run(txn, before);
                answer.Header = got.Header;
                Require(answer.Equals(got), () => $"gets {got} instead of {answer}");
                Require(after.SequenceEqual(model.At(revision)), () => "has other effects");
                break;
            case (LeaseTimeToLiveRequest lease, LeaseTimeToLiveResponse got):
                var attached = model.At(revision).Where(each => each.Lease != 0 && each.Lease == lease.ID);
                Require(got.Keys.SequenceEqual(attached.Select(static each => each.Key)), () => $"gets {got}");
                break;
            case (_, LeaseLeasesResponse got):
                var ids = got.Leases.Select(static lease => lease.ID);
                Require(world.Judges.Leases.Lists.Skip(_firstList).Any(ids.SequenceEqual), () => $"gets {got}");
                break;
        }
    }

    private bool IsDoneWithoutAnswer(GrpcStatus? status) =>
        !operation.IsRead && (status == EtcdErrors.DoneWithoutAnswer || status == EtcdErrors.AnswerFailed);

    private void Require(bool holds, Func<string> otherwise)
    {
        if (!holds)
        {
            world.Judges.Verdicts.Add("ranges", $"{kind} {operation} {otherwise()}. Its request is {request}");
        }
    }
}
