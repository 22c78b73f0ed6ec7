using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Synod.KeyValue.Access;

namespace Synod.Hosting.Security;

/// <summary>
/// Hashes passwords with bcrypt, as etcd does. The work runs on threads of its own and on at most a quarter of the
/// processors, so that logins do not delay requests.
/// </summary>
#pragma warning disable CA1001 // The semaphore needs no disposal, because nothing uses its wait handle.
internal sealed partial class PasswordHasher(int cost)
#pragma warning restore CA1001
{
    /// <summary>The longest password. bcrypt ignores further bytes.</summary>
    public const int PasswordBytesMax = 72;

    private const int ProcessorsPerThread = 4;

    private readonly SemaphoreSlim _threads = new(Math.Max(1, Environment.ProcessorCount / ProcessorsPerThread));
    private readonly Lazy<byte[]> _digestKey = new(static () => RandomNumberGenerator.GetBytes(SHA256.HashSizeInBytes));

    /// <summary>A keyed digest of each verified password, so that a pool of connections pays for one hash.</summary>
    private readonly ConditionalWeakTable<User, byte[]> _verified = [];

    /// <summary>Whether the bytes are a bcrypt hash whose cost is within the limits.</summary>
    public static bool IsHash(ReadOnlySpan<byte> hash) => HashPattern().IsMatch(Encoding.Latin1.GetString(hash));

    /// <summary>
    /// Whether bcrypt tells a password from all others. It ignores further bytes, and it repeats a short password with
    /// a zero byte in between.
    /// </summary>
    internal static bool IsDistinct(string password) =>
        Encoding.UTF8.GetByteCount(password) <= PasswordBytesMax && !password.Contains('\0', StringComparison.Ordinal);

    /// <summary>Hashes a password with a new salt.</summary>
    public Task<byte[]> HashAsync(string password, CancellationToken cancellation) =>
        RunAsync(() => Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword(password, cost)), cancellation);

    internal async Task<bool> VerifyAsync(User? user, string password, CancellationToken cancellation)
    {
        if (user is null || !IsHash(user.PasswordHash.Span) || !IsDistinct(password))
        {
            await HashAsync(password, cancellation).ConfigureAwait(false); // The time must not show which users exist.
            return false;
        }
        var digest = HMACSHA256.HashData(_digestKey.Value, Encoding.UTF8.GetBytes(password));
        if (_verified.TryGetValue(user, out var known) && CryptographicOperations.FixedTimeEquals(digest, known))
        {
            return true;
        }
        var hash = Encoding.ASCII.GetString(user.PasswordHash.Span);
        if (!await RunAsync(() => BCrypt.Net.BCrypt.Verify(password, hash), cancellation).ConfigureAwait(false))
        {
            return false;
        }
        _verified.AddOrUpdate(user, digest);
        return true;
    }

    [GeneratedRegex(@"^\$2[aby]\$(0[4-9]|1[0-9]|20)\$[./A-Za-z0-9]{53}\z")]
    private static partial Regex HashPattern();

    private async Task<T> RunAsync<T>(Func<T> work, CancellationToken cancellation)
    {
        await _threads.WaitAsync(cancellation).ConfigureAwait(false);
        try
        {
            return await Task.Factory
                .StartNew(work, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default)
                .ConfigureAwait(false);
        }
        finally
        {
            _threads.Release();
        }
    }
}
