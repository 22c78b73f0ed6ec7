using System.Buffers.Binary;
using Synod.Registers.Requests;

namespace Synod.Registers.Values;

/// <summary>The numbers are on the wire and in stored outcomes, and are never reused.</summary>
internal enum ValueStatus : byte
{
    Done = 1,

    /// <summary>Not done: the register has another version, or the caller does not get or hold the lock.</summary>
    Conflict = 2,

    /// <summary>Not done: another caller has waited longer. Only a member of format 8 answers this.</summary>
    OutOfTurn = 3,

    /// <summary>Not done: the register has another kind of content, such as a lock instead of a value.</summary>
    OtherKind = 4,

    /// <summary>See <see cref="ValueAnswer.Failure"/>.</summary>
    Failed = 5,
}

/// <summary>The end of a read or of a <see cref="ValueChange"/>.</summary>
/// <param name="Status">What has happened.</param>
/// <param name="Version">The version of the value, or the token of the lock; 0 for an empty register.</param>
/// <param name="Value">The present value, after a read or a conflict.</param>
internal readonly record struct ValueAnswer(ValueStatus Status, ulong Version = 0, ReadOnlyMemory<byte> Value = default)
{
    private const int HeadBytes = 1 + sizeof(ulong);

    /// <summary>Why the status is <see cref="ValueStatus.Failed"/>; null for any other status.</summary>
    public RegisterFailure? Failure { get; private init; }

    public static ValueAnswer Of(RegisterFailure failure) => new(ValueStatus.Failed) { Failure = failure };

    public static ValueAnswer Of(in RegisterView state) => state.Payload.GetValueOrDefault().Span switch
    {
        [] => new(ValueStatus.Done),
        [ValueChanges.Kind, ..] => new(ValueStatus.Done, state.Version, state.Payload!.Value[1..]),
        [LockRules.Kind, .. var content] => new(ValueStatus.OtherKind, LockRules.TokenOf(content)),
        _ => new(ValueStatus.OtherKind),
    };

    public static ValueAnswer Read(ReadOnlyMemory<byte> outcome)
    {
        var bytes = outcome.Span;
        if (bytes.Length < HeadBytes || (ValueStatus)bytes[0] is < ValueStatus.Done or > ValueStatus.Failed)
        {
            return Of(RegisterFailure.Unknown);
        }
        var status = (ValueStatus)bytes[0];
        return status == ValueStatus.Failed
            ? Of((RegisterFailure)bytes[1])
            : new(status, BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..]), outcome[HeadBytes..]);
    }

    /// <summary>The bytes are the status, eight for the version or for the failure, and the value.</summary>
    public byte[] Encode()
    {
        var bytes = new byte[HeadBytes + Value.Length];
        bytes[0] = (byte)Status;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), Failure is { } failure ? (ulong)failure : Version);
        Value.Span.CopyTo(bytes.AsSpan(HeadBytes));
        return bytes;
    }
}
