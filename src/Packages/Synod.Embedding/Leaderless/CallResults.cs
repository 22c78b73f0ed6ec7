using System.Text;
using Synod.Client;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Leaderless;

/// <summary>Checks the keys of an application, and translates the answers of the registers for it.</summary>
internal sealed class CallResults(SynodNode node)
{
    /// <summary>Otherwise different keys with invalid characters would share a register.</summary>
    private static readonly UTF8Encoding s_strict = new(false, throwOnInvalidBytes: true);

    private static readonly int s_keyBytesMax = new Registers.RegisterOptions().KeyBytesMax;

    public static byte[] Encode(string key)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        var bytes = s_strict.GetBytes(key);
        if (bytes.Length > s_keyBytesMax)
        {
            throw new SynodException("the key is too large: a register takes at most 16 KiB; nothing was changed");
        }
        return bytes;
    }

    /// <summary>The result of a change that expected another version. A missing key has the version 0.</summary>
    public static NotDone ConflictOf(string key, StoredValue present, long version) =>
        new($"the register {key} has another version")
        {
            Current = version == 0 ? [] : [new KeyEntry(key, present) { Revision = version }],
        };

    /// <exception cref="SynodException">The change has failed for another reason than its expected version.</exception>
    public ChangeResult Of(string key, ValueAnswer answer) => answer.Status switch
    {
        ValueStatus.Done => new Done((long)answer.Version),
        ValueStatus.Conflict => ConflictOf(key, answer.Value, (long)answer.Version),
        _ => throw ErrorOf(key, answer),
    };

    public SynodException ErrorOf(string key, ValueAnswer answer) =>
        new(ReasonOf(key, answer)) { IsOutcomeUnknown = answer.Failure == RegisterFailure.Unknown };

    private string ReasonOf(string key, ValueAnswer answer) => answer.Failure == RegisterFailure.Unknown
        ? $"no answer came in time; the register {key} may or may not have changed"
        : ObstacleOf(key, answer) + "; nothing was changed";

    private string ObstacleOf(string key, ValueAnswer answer) => answer.Failure switch
    {
        null when answer.Status == ValueStatus.OtherKind =>
            $"the register {key} has another kind of content: values, locks and Redis collections need different keys",
        null => $"the register {key} changed again and again while the function ran: make the function faster",
        RegisterFailure.TooLarge => $"the value for {key} is too large: a register takes at most 1 MiB",
        RegisterFailure.NoMemory => "the registers are full: delete keys, or give all instances more memory",
        RegisterFailure.NoSpace => "the disk of the registers is full: free some space",
        RegisterFailure.TooManyRequests => "too many requests wait for the registers",
        RegisterFailure.ChangeFailed => $"the content of the register {key} cannot be read",
        _ when node.Host is null && node.Problem is { } problem => problem,
        _ when node.Host?.RegisterStore?.Status.AwaitsFounding == true =>
            "the registers begin when all voters run with AddRegisters()",
        _ => "no majority of the voters answered in time",
    };
}
