using System.Collections.Immutable;
using Synod.Api.Redis.Channels;
using Synod.Api.Redis.Collections;
using Synod.Api.Redis.Connections;
using Synod.Api.Redis.Protocol;
using Synod.Api.Redis.Scripts;
using Synod.Registers;
using Synod.Registers.Requests;
using Synod.Registers.Values;

namespace Synod.Api.Redis.Changes;

/// <summary>The type of a register's content: the first byte of its payload.</summary>
internal enum ValueKind : byte
{
    None = 0,
    String = ValueChanges.Kind,
    Hash = 2,
    List = 3,
    Set = 4,
    SortedSet = 5,
    Lock = LockRules.Kind,
}

/// <summary>
/// The state of one register while commands edit it. Each command of a transaction or a script sees the changes of the
/// earlier ones. The register itself changes once, at the end.
/// </summary>
internal sealed class RegisterEdit(in RegisterView view, long now)
{
    public const int PublicationsMax = 1024;

    private const ulong SeedStep = 0x9E3779B97F4A7C15;
    private const int CopySteps = 16;

    /// <summary>A shorter value costs no work, so a plain SET needs no <see cref="WorkBudget"/>.</summary>
    private const int FreeCopyBytesMax = 1024;

    /// <summary>The registers refuse half as many bytes of new values, but only after they are computed.</summary>
    private const int HeldBytesMax = 64 << 20;

    /// <summary>Redis's answer to a command that does not fit the content.</summary>
    public const string WrongType = "WRONGTYPE Operation against a key holding the wrong kind of value";

    private ReadOnlyMemory<byte>? _payload = view.Payload;
    private ExpiryChange _expiry = view.Payload is null ? ExpiryChange.Clear : ExpiryChange.Keep;
    private bool _writes;
    private WorkBudget? _work;

    /// <summary>Whether <see cref="Decoded"/> has changes that the payload lacks.</summary>
    private bool _isStale;
    private int _publishedBytes;

    /// <summary>The length of the new value; for the edit that stands for several, that of all their values.</summary>
    private int _heldBytes;

    /// <summary>Memory of <see cref="EditString"/> that only this edit uses: the payload, and then zeros.</summary>
    private byte[]? _editable;

    /// <summary>A change that is repeated must have the same result, so its random numbers depend on the version.</summary>
    private ulong _seed = view.NextVersion;

    /// <summary>When the command arrived, in Unix milliseconds.</summary>
    public long Now => now;

    /// <summary>If this edit stands for several registers: their edits.</summary>
    public KeyEdits? Keys { get; init; }

    /// <summary>If this edit is one of several: the edit that stands for all of them.</summary>
    public RegisterEdit? Whole { get; init; }

    /// <summary>See <see cref="Arguments.Halvings"/>.</summary>
    public int Halvings { get; init; }

    /// <summary>Whether the change runs in a <see cref="Transactions.LongCall"/>.</summary>
    public bool IsLong { get; init; }

    /// <summary>
    /// Whether the edit only answers a read. Its content then never changes, and its work may depend on earlier reads.
    /// </summary>
    public bool IsOfRead { get; init; }

    /// <summary>The work that the whole change may still do.</summary>
    public WorkBudget Work =>
        Whole?.Work ?? (_work ??= new WorkBudget(IsLong ? WorkBudget.LongStepsMax : WorkBudget.StepsMax >> Halvings));

    /// <summary>The work so far, if this edit is not one of several.</summary>
    public long Steps => _work?.Spent ?? 0;

    /// <summary>The content, if a command has decoded it as a collection.</summary>
    public Collection? Decoded { get; set; }

    /// <summary>The scripts that this change has already compiled.</summary>
    public List<CompiledScript> Scripts => field ??= [];

    /// <summary>The edit of a key that the command, script or transaction has named.</summary>
    public RegisterEdit Of(ReadOnlySpan<byte> key) => Keys?.Find(key) ?? this;

    /// <summary>The version before the edit; 0 if the register never had content.</summary>
    public ulong Version { get; } = view.Version;

    /// <summary>The version after the edit, if it writes.</summary>
    public ulong NextVersion { get; } = view.NextVersion;

    /// <summary>The version of the content that the commands see.</summary>
    public ulong CurrentVersion => _writes ? NextVersion : Version;

    /// <summary>The time until the register expires, or null.</summary>
    public TimeSpan? TimeToLive { get; private set; } = view.Payload is null ? null : view.TimeToLive;

    /// <summary>The type of the content.</summary>
    public ValueKind Kind =>
        _isStale ? Decoded!.Kind : _payload is { Length: > 0 } payload ? (ValueKind)payload.Span[0] : ValueKind.None;

    /// <summary>Whether the register has content.</summary>
    public bool Exists => Kind != ValueKind.None;

    /// <summary>The content without its type; empty if there is none.</summary>
    public ReadOnlySpan<byte> Value => Memory.Span;

    /// <inheritdoc cref="Value"/>
    public ReadOnlyMemory<byte> Memory => Exists ? Encode()!.Value[1..] : default;

    /// <summary>
    /// Whether the content has this type or is absent. Otherwise the method writes an error as the answer.
    /// </summary>
    public bool Allows(ValueKind kind, ReplyWriter reply)
    {
        if (!Exists || Kind == kind)
        {
            return true;
        }
        reply.Error(WrongType);
        return false;
    }

    /// <summary>The first error of <see cref="Refuse"/>, or null.</summary>
    public string? Refusal { get; set; }

    /// <summary>
    /// Answers with an error that Redis would not give. Programs for Redis do not expect it among the answers of a
    /// transaction or from <c>redis.pcall</c>. So it fails the whole transaction or script, and nothing is changed.
    /// </summary>
    public void Refuse(string error, ReplyWriter reply)
    {
        (Whole ?? this).Refusal ??= error;
        reply.Error(error);
    }

    /// <summary>The messages to send when the change is chosen.</summary>
    public ImmutableList<Publication> Publications { get; private set; } = [];

    /// <summary>Adds a message. It answers 0, because the receivers are not known yet.</summary>
    public void Publish(Publication message, ReplyWriter reply)
    {
        _publishedBytes += message.Channel.Length + message.Payload.Length;
        if (message.IsTooLong || Publications.Count == PublicationsMax || _publishedBytes > Publication.PayloadBytesMax)
        {
            Refuse(KnownErrors.ManyPublications, reply);
            return;
        }
        Publications = Publications.Add(message);
        reply.Integer(0);
    }

    /// <summary>Replaces the content. The time to live stays.</summary>
    public void Write(ValueKind kind, ReadOnlySpan<byte> value)
    {
        Allocate(kind, value.Length, out var memory);
        value.CopyTo(memory);
    }

    /// <summary>Replaces the content with new memory, which the caller must fill immediately.</summary>
    public void Allocate(ValueKind kind, int length, out Span<byte> value)
    {
        if (length > FreeCopyBytesMax)
        {
            Work.Spend(length / WorkBudget.AllocatedBytesPerStep);
        }
        Hold(length);
        value = NewPayload(kind, length);
        (Decoded, _writes) = (null, true);
    }

    /// <summary>
    /// Returns the string for changes in place, extended with zeros to at least a length. A script or transaction
    /// copies it once, and again when it has doubled.
    /// </summary>
    public Span<byte> EditString(int lengthMin = 0)
    {
        var old = Value;
        var length = Math.Max(old.Length, lengthMin);
        Hold(length);
        if (_editable is null || _editable.Length <= length)
        {
            var capacity = _editable is null ? length : 2 * length;
            Work.Spend(capacity / WorkBudget.AllocatedBytesPerStep);
            _editable = new byte[1 + capacity];
            _editable[0] = (byte)ValueKind.String;
            old.CopyTo(_editable.AsSpan(1));
        }
        (_payload, _writes) = (_editable.AsMemory(0, 1 + length), true);
        return _editable.AsSpan(1, length);
    }

    /// <summary>
    /// Replaces the content with a collection, or removes it for an empty one. The time to live stays. The collection
    /// is encoded when its bytes are needed, which is usually once at the end of the change.
    /// </summary>
    /// <exception cref="LimitException">The collection is too large.</exception>
    public void Save(Collection collection, bool hasChanged = true)
    {
        if (!hasChanged)
        {
            return;
        }
        if (collection.Bytes == 0)
        {
            Delete();
            return;
        }
        collection.RequireStorable();
        Hold((int)collection.Bytes);
        Work.Spend(_isStale ? 0 : collection.StepsToEncode);
        (Decoded, _isStale, _writes, _editable) = (collection, true, true, null);
    }

    /// <summary>Removes the content and the time to live.</summary>
    public void Delete()
    {
        (_payload, Decoded, _isStale, _editable) = (null, null, false, null);
        Hold(0);
        Persist();
    }

    /// <summary>Sets the time to live. A time of zero or less removes the content.</summary>
    public void Expire(long milliseconds)
    {
        if (milliseconds <= 0)
        {
            Delete();
            return;
        }
        TimeToLive = TimeSpan.FromMilliseconds(milliseconds);
        _expiry = ExpiryChange.Set;
        _writes = true;
    }

    /// <summary>Removes the time to live.</summary>
    public void Persist()
    {
        TimeToLive = null;
        _expiry = ExpiryChange.Clear;
        _writes = true;
    }

    /// <summary>Uses other random numbers, for a command that only reads.</summary>
    public void SetSeed(ulong seed) => _seed = seed;

    /// <summary>Returns the seed for the random selection of one command. Each command gets another one.</summary>
    public ulong NextSeed() => _seed = unchecked(_seed + SeedStep);

    /// <summary>Copies the state of this edit, so that it can be restored later.</summary>
    public RegisterEdit Copy()
    {
        Work.Spend(CopySteps);
        Freeze();
        return (RegisterEdit)MemberwiseClone();
    }

    /// <summary>Undoes all changes that were made after the copy.</summary>
    public void Restore(RegisterEdit copy)
    {
        (_payload, _expiry, _writes, TimeToLive, Publications) =
            (copy._payload, copy._expiry, copy._writes, copy.TimeToLive, copy.Publications);
        (Decoded, _isStale, _editable) = (null, false, null);
        Hold(copy._heldBytes);
    }

    /// <summary>Encodes a changed collection into the memory of the round. Only the result may follow.</summary>
    public void EncodeFor(in RegisterView current)
    {
        if (_isStale && current.Buffers is { } buffers)
        {
            var payload = buffers.Take(1 + (int)Decoded!.Bytes, current.Payload.GetValueOrDefault().Span);
            payload.Span[0] = (byte)Decoded.Kind;
            Decoded.Encode(payload.Span[1..]);
            _payload = payload;
            _isStale = false;
        }
    }

    /// <summary>Creates the result of the edit: the new state of the register and the outcome.</summary>
    public ChangeResult Result(ReadOnlyMemory<byte> outcome) => new()
    {
        Writes = _writes,
        Payload = Freeze(),
        Expiry = _payload is null ? ExpiryChange.Clear : _expiry,
        TimeToLive = _expiry == ExpiryChange.Set && _payload is not null ? TimeToLive!.Value : default,
        Outcome = outcome,
        IsLock = Kind == ValueKind.Lock,
    };

    private void Hold(int bytes)
    {
        if (Whole is null)
        {
            return;
        }
        (Whole._heldBytes, _heldBytes) = (Whole._heldBytes + bytes - _heldBytes, bytes);
        if (Whole._heldBytes > HeldBytesMax)
        {
            throw new LimitException(FailureText.OfChange(RegisterFailure.TooLarge));
        }
    }

    /// <summary>Returns a payload that never changes, and that keeps no spare memory.</summary>
    private ReadOnlyMemory<byte>? Freeze()
    {
        if (_editable?.Length > _payload?.Length)
        {
            _payload = _payload.Value.ToArray();
        }
        _editable = null;
        return Encode();
    }

    private ReadOnlyMemory<byte>? Encode()
    {
        if (_isStale)
        {
            Decoded!.Encode(NewPayload(Decoded.Kind, (int)Decoded.Bytes));
        }
        return _payload;
    }

    private Span<byte> NewPayload(ValueKind kind, int length)
    {
        var payload = GC.AllocateUninitializedArray<byte>(1 + length);
        payload[0] = (byte)kind;
        (_payload, _isStale, _editable) = (payload, false, null);
        return payload.AsSpan(1);
    }
}
