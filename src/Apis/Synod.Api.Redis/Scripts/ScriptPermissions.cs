using System.Buffers.Binary;
using System.Text;
using Synod.Api.Redis.Changes;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Sessions;
using Synod.KeyValue.Access;

namespace Synod.Api.Redis.Scripts;

/// <summary>
/// What one run of a script may do. It is the last argument of the change, because the node that runs the script may
/// not be that of the client: one byte of flags, then one byte for each key and argument, which is 1 if the client may
/// publish on the channel with that name. With <see cref="EndFlag"/>, four bytes with its limit of work and
/// eight random bytes for <c>math.random</c> follow.
/// </summary>
internal sealed class ScriptPermissions
{
    private const string Denial =
        "NOPERM a script of this user can publish only on a permitted channel that is its key or an argument, not on '";

    private const byte ReadOnlyFlag = 1;
    private const byte MajorityFlag = 2;
    private const byte AnyChannelFlag = 4;
    private const byte EndFlag = 8;
    private const int EndBytes = sizeof(int) + sizeof(ulong);

    private readonly HashSet<ReadOnlyMemory<byte>>? _channels;
    private readonly byte _flags;

    /// <summary>Reads the permissions of a change.</summary>
    public ScriptPermissions(Arguments change)
    {
        var bytes = change[change.Count - 1];
        _flags = bytes.IsEmpty ? default : bytes[0];
        if ((_flags & EndFlag) != 0 && bytes.Length > EndBytes)
        {
            StepsMax = Math.Min(
                BinaryPrimitives.ReadInt32LittleEndian(bytes[^EndBytes..]), RedisApiOptions.ScriptStepsHighest);
            Seed = BinaryPrimitives.ReadUInt64LittleEndian(bytes[^sizeof(ulong)..]);
            bytes = bytes[..^EndBytes];
        }
        for (var i = 1; i < bytes.Length && ScriptChange.FirstKey + i < change.Count; i++)
        {
            if (bytes[i] == 1)
            {
                (_channels ??= new(KeyComparer.Instance)).Add(change[ScriptChange.FirstKey + i - 1].ToArray());
            }
        }
    }

    public bool IsReadOnly => (_flags & ReadOnlyFlag) != 0;

    public ulong Seed { get; }

    public int StepsMax { get; } = WorkBudget.StepsMax;

    public static byte[] Encode(
        bool isReadOnly, bool hasMajority, RedisApiOptions options, Rights rights,
        IEnumerable<ReadOnlyMemory<byte>> arguments)
    {
        var flags = (byte)(EndFlag | (isReadOnly ? ReadOnlyFlag : 0) | (hasMajority ? MajorityFlag : 0));
        Span<byte> end = stackalloc byte[EndBytes];
        BinaryPrimitives.WriteInt32LittleEndian(end, options.ScriptStepsMax);
        options.Random.NextBytes(end[sizeof(int)..]);
        return rights.MayWriteAll
            ? [(byte)(flags | AnyChannelFlag), .. end]
            : [flags, .. arguments.Select(argument => rights.MayWrite(argument.Span) ? (byte)1 : (byte)0), .. end];
    }

    /// <summary>Returns null, or why the script may not publish on a channel.</summary>
    public string? RefusalOf(ReadOnlyMemory<byte> channel) =>
        (_flags & MajorityFlag) == 0 ? KnownErrors.NoMajorityForMessages
        : (_flags & AnyChannelFlag) != 0 || _channels?.Contains(channel) == true ? null
        : $"{Denial}{CommandDispatch.Shorten(Encoding.UTF8.GetString(channel.Span))}'";

    /// <summary>
    /// The channel that the outcome of a script or transaction denies, or null. Another member can have run the script,
    /// so the client's node learns of the denial only from the error.
    /// </summary>
    public static string? DeniedChannelIn(ReadOnlySpan<byte> outcome) =>
        outcome is [(byte)'-', ..] && Encoding.UTF8.GetString(outcome).Split(Denial, 2) is [_, var rest]
        && rest.LastIndexOf("', on @", StringComparison.Ordinal) is >= 0 and var end ? rest[..end] : null;
}
