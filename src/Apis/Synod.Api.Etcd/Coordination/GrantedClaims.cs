namespace Synod.Api.Etcd.Coordination;

/// <summary>
/// The mod revisions of the latest keys with which this member has granted a lock. No cleanup follows them, so a holder
/// that asks again changes no key, as in etcd. A forgotten claim costs one write.
/// </summary>
internal sealed class GrantedClaims
{
    private const int ClaimsMax = 1024;

    private readonly long[] _claims = new long[ClaimsMax];

    public void Add(long claim) => Volatile.Write(ref _claims[claim % ClaimsMax], claim);

    public bool Contains(long claim) => Volatile.Read(ref _claims[claim % ClaimsMax]) == claim;
}
