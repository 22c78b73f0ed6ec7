using System.Collections.Immutable;
using Synod.KeyValue.Access;

namespace Synod.Hosting.Security;

/// <summary>The ids of the certificates that this node refuses. Any thread may use it.</summary>
internal sealed class KnownRevocations
{
    private ImmutableHashSet<ulong> _own = [];
    private ImmutableHashSet<ulong> _heard = [];
    private volatile ImmutableSortedSet<KeyGrant>? _merged;

    public Func<AccessState> Access { get; set; } = static () => AccessState.Initial;

    /// <summary>From the applied log and from this node's files. The set only grows.</summary>
    public ImmutableHashSet<ulong> Own
    {
        get
        {
            var grants = RevokedCertificates.GrantsIn(Access());
            if (grants != _merged)
            {
                Add(RevokedCertificates.IdsIn(grants));
                _merged = grants;
            }
            return Volatile.Read(ref _own);
        }
    }

    /// <summary>
    /// From peers, until this node's log has caught up. They are never stored or passed on, because a node that is
    /// behind can still trust a stolen key of a member.
    /// </summary>
    public ImmutableHashSet<ulong> Heard => Volatile.Read(ref _heard);

    /// <summary>An id moves from the heard ones to the own ones, so this order cannot miss it.</summary>
    public bool Contains(ulong id) => Heard.Contains(id) || Own.Contains(id);

    public void Add(IEnumerable<ulong> ids) => ImmutableInterlocked.Update(ref _own, own => own.Union(ids));

    public void Hear(IEnumerable<ulong> ids) => ImmutableInterlocked.Update(
        ref _heard, heard => heard.Union(ids.Except(Own).Except(heard).Take(RevokedCertificates.CountMax - heard.Count)));

    public void ForgetHeard(IEnumerable<ulong> ids) =>
        ImmutableInterlocked.Update(ref _heard, heard => heard.Except(ids));
}
