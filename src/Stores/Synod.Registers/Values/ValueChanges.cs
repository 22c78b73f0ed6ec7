using Synod.Registers.Requests;

namespace Synod.Registers.Values;

/// <summary>
/// The change function of applications. It stores a value as the Redis API stores a string, and a lock as that API
/// stores a lock. It never replaces another kind of content. See decision 0117.
/// </summary>
internal sealed class ValueChanges : IChangeFunction
{
    /// <summary>The first byte of the payload. The value follows it.</summary>
    public const byte Kind = 1;

    public const int ValueBytesMax = 1 << 20;

    public static ValueChanges Instance { get; } = new();

    public static bool Understands(ReadOnlySpan<byte> change) => ValueChange.Read(change) is not null;

    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        if (ValueChange.Read(change) is not { } head)
        {
            return Answer(ValueAnswer.Of(RegisterFailure.ChangeFailed));
        }
        if (current.Payload is { Span: [var kind, ..] } && kind != (head.IsOfLock ? LockRules.Kind : Kind))
        {
            return Answer(new(ValueStatus.OtherKind));
        }
        var data = change[ValueChange.HeadBytes..];
        return head.IsOfLock
            ? ChangeLock(current, head, data)
            : ChangeValue(current, head, data) with { Contender = head.Contender };
    }

    public bool ReadsTimeToLive(ReadOnlySpan<byte> change) => false;

    public bool TakesSpace(ReadOnlySpan<byte> change) =>
        ValueChange.Read(change)?.Operation is not (ValueOperation.Delete or ValueOperation.Unlock);

    public ReadOnlyMemory<byte> MoveVersions(ReadOnlyMemory<byte> payload, ulong version, ulong moved) =>
        LockRules.MoveToken(payload, version, moved);

    private static ChangeResult ChangeValue(in RegisterView current, in ValueChange change, ReadOnlySpan<byte> value)
    {
        var present = ValueAnswer.Of(current);
        if (change.ExpectedVersion is { } expected && expected != present.Version)
        {
            return Answer(present with { Status = ValueStatus.Conflict });
        }
        if (change.Operation == ValueOperation.Delete)
        {
            return Answer(new(ValueStatus.Done)) with { Writes = present.Version != 0 };
        }
        return Write([Kind, .. value], change, current.NextVersion);
    }

    private static ChangeResult ChangeLock(in RegisterView current, in ValueChange change, ReadOnlySpan<byte> owner)
    {
        var content = current.Payload is { IsEmpty: false } payload ? payload.Span[1..] : [];
        var isHolder = LockRules.IsHeldBy(content, owner);
        if (change.Operation != ValueOperation.Lock && !isHolder)
        {
            return Answer(new(ValueStatus.Conflict));
        }
        if (change.Operation == ValueOperation.Unlock)
        {
            return Answer(new(ValueStatus.Done)) with { Writes = true };
        }
        var result = LockRules.Take(content, owner, current.NextVersion) is { } taken
            ? Write([LockRules.Kind, .. taken], change, LockRules.TokenOf(taken))
            : Answer(new(ValueStatus.Conflict, LockRules.TokenOf(content)));
        // A holder that repeats its request must not wait for the callers that wait for it.
        return result with { IsLock = true, Contender = isHolder ? default : change.Contender };
    }

    private static ChangeResult Write(byte[] payload, in ValueChange change, ulong version) => new()
    {
        Writes = true,
        Payload = payload,
        Expiry = change.TimeToLive is not null ? ExpiryChange.Set
            : change.Operation == ValueOperation.Update ? ExpiryChange.Keep : ExpiryChange.Clear,
        TimeToLive = change.TimeToLive.GetValueOrDefault(),
        Outcome = new ValueAnswer(ValueStatus.Done, version).Encode(),
    };

    private static ChangeResult Answer(in ValueAnswer answer) => new() { Outcome = answer.Encode() };
}
