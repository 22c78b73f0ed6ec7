using Synod.ZooKeeper.Protocol;

namespace Synod.ZooKeeper.Tree;

/// <summary>
/// Counts the work of a request that does not follow from its length, in steps of about ten nanoseconds. It remembers
/// the verdicts of long ACLs, because a multi can ask for one many thousand times. No result depends on the count.
/// </summary>
internal sealed class TreeWork
{
    /// <summary>A multi with more is refused. Other clients wait while it runs.</summary>
    public const long StepsMax = 5_000_000;

    /// <summary>A cheaper check costs no more than the rest of its operation.</summary>
    private const int UncountedStepsMax = 64;

    private const int VerdictsMax = 1 << 16;

    /// <summary>The key has the array of an ACL, which never changes.</summary>
    private Dictionary<(byte[] Acl, Permissions Wanted, object? Client), bool>? _verdicts;

    public long Steps { get; set; }

    /// <summary>The most steps for one check: each entry is compared with each identity.</summary>
    public static long StepsOfCheck(int aclBytes, Identities caller) =>
        aclBytes / 16 * (4 + (caller.List.Length / 32)) is > UncountedStepsMax and var steps ? steps : 0;

    /// <summary>Forgets all verdicts. It must follow a change of the identities.</summary>
    public void Restart() => (_verdicts, Steps) = (null, 0);

    /// <summary>See <see cref="Acls.Allows"/>.</summary>
    /// <param name="acl">The list.</param>
    /// <param name="wanted">The permissions.</param>
    /// <param name="caller">The identities.</param>
    /// <param name="client">Their owner, if several use this object.</param>
    public bool Allows(byte[] acl, Permissions wanted, Identities caller, object? client = null)
    {
        var steps = StepsOfCheck(acl.Length, caller);
        if (steps == 0 || caller.IsRoot)
        {
            return Acls.Allows(acl, wanted, caller);
        }
        _verdicts = _verdicts is { Count: < VerdictsMax } ? _verdicts : [];
        if (!_verdicts.TryGetValue((acl, wanted, client), out var isAllowed))
        {
            Steps += steps;
            _verdicts[(acl, wanted, client)] = isAllowed = Acls.Allows(acl, wanted, caller);
        }
        return isAllowed;
    }
}
