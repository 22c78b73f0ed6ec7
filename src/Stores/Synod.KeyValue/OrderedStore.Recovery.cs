using Synod.Contracts;
using Synod.Coordination;

namespace Synod.KeyValue;

/// <content>The revisions of a member that is recovered alone.</content>
internal sealed partial class OrderedStore : INumberedState
{
    long INumberedState.LastNumber => _space.Revision;

    void INumberedState.MoveNumbers(long certain, long count)
    {
        if (count > 0)
        {
            // A candidate of a lock waits for the keys below its own revision. It would overlook one that has moved.
            foreach (var lease in LeasesOfCandidatesAfter(certain))
            {
                _space.Begin();
                _leases.Revoke(lease);
                _space.Commit();
            }
            _space.MoveRevisions(certain, count);
        }
    }

    private SortedSet<long> LeasesOfCandidatesAfter(long revision)
    {
        SortedSet<long> leases = [];
        for (var number = 1u; number < _space.Versions.End; number++)
        {
            var numbers = _space.Versions.NumbersOf(in _space.Versions[number]);
            if (numbers.CreateRevision > revision && _space.Versions.IsAttached(number)
                && _space.KeyOf(number) is var key
                && QueueKeys.IsNamedAfterLease(key[(key.LastIndexOf((byte)'/') + 1)..], numbers.Lease))
            {
                leases.Add(numbers.Lease);
            }
        }
        return leases;
    }
}
