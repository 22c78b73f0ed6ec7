using System.Text;
using Synod.Api.Redis.Sessions;
using Synod.Api.Redis.Transactions;
using Synod.Hosting.Serving;

namespace Synod.Api.Redis.Scripts;

/// <summary>
/// Logs that a script has used a key which it had not declared. One Redis allows that, and libraries often hide the
/// error, so their users would see only that a lock or a job fails.
/// </summary>
internal sealed class UndeclaredKeyLog(ClientLog log, TimeProvider time)
{
    public const string Error = "CROSSSLOT a script of Synod can use only the keys that it was called with";

    /// <summary>Such a script fails each time, so one line in this time says enough.</summary>
    private static readonly TimeSpan LogEvery = TimeSpan.FromMinutes(1);

    private static readonly byte[] OfScript = Encoding.ASCII.GetBytes($"-{Error}");
    private static readonly byte[] OfTransaction = Encoding.ASCII.GetBytes($"-{TransactionChange.Aborted}{Error}");

    private readonly Lock _gate = new();
    private long? _loggedAt;

    /// <summary>Takes the outcome of a script or a transaction.</summary>
    public void Take(ClientSession session, ReadOnlySpan<byte> outcome)
    {
        if (!outcome.StartsWith(OfScript) && !outcome.StartsWith(OfTransaction))
        {
            return;
        }
        lock (_gate)
        {
            if (_loggedAt is { } last && time.GetElapsedTime(last) < LogEvery)
            {
                return;
            }
            _loggedAt = time.GetTimestamp();
        }
        // The name of the key is left out, because it can be a secret such as the id of a session.
        log.Warn(
            session.Remote,
            "got CROSSSLOT, because its script uses a key that is not in KEYS. "
            + "Pass every key in KEYS, or use the library's mode for Redis Cluster.");
    }
}
