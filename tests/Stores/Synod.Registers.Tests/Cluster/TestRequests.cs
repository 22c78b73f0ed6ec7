using System.Text;
using Synod.Registers.Copies;
using Synod.Registers.Requests;

namespace Synod.Registers.Tests.Cluster;

/// <summary>A change that remembers how it ended.</summary>
internal sealed class TestChange(string key, string change, ChangeWindow? window = null)
    : ChangeRequest(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(change))
{
    public string? Outcome { get; private set; }

    public RegisterFailure? Failure { get; private set; }

    public bool HasEnded => Outcome is not null || Failure is not null;

    internal override ChangeWindow? Window => window;

    public override void Done(ReadOnlyMemory<byte> outcome)
    {
        Assert.False(HasEnded);
        Outcome = Encoding.UTF8.GetString(outcome.Span);
    }

    public override void Fail(RegisterFailure failure)
    {
        Assert.False(HasEnded);
        Failure = failure;
    }
}

/// <summary>A read that remembers its result.</summary>
internal sealed class TestRead(string key, bool readsTimeToLive = true) : ReadRequest(Encoding.UTF8.GetBytes(key))
{
    public override bool ReadsTimeToLive => readsTimeToLive;

    public RegisterView? State { get; private set; }

    /// <summary>The payload as text; null if the register is empty.</summary>
    public string? Text => State?.Payload is { } payload ? Encoding.UTF8.GetString(payload.Span) : null;

    public RegisterFailure? Failure { get; private set; }

    public bool HasEnded => State is not null || Failure is not null;

    public override void Done(in RegisterView state)
    {
        Assert.False(HasEnded);
        State = state;
    }

    public override void Fail(RegisterFailure failure)
    {
        Assert.False(HasEnded);
        Failure = failure;
    }
}

/// <summary>
/// Understands "set x", "ttl milliseconds x", "append x", "replace x" (of an existing payload), "delete", "get",
/// "big length" and "throw". The outcome is the payload after the change. "ban" sets a time to live of 100 ms for each
/// byte of the payload, "left" returns the milliseconds that remain, and "version" writes the former version.
/// </summary>
internal sealed class TextFunction : IChangeFunction, IRegisterClasses
{
    public ChangeResult Apply(in RegisterView current, ReadOnlySpan<byte> change)
    {
        var words = Encoding.UTF8.GetString(change).Split(' ', 3);
        var old = current.Payload is { } payload ? Encoding.UTF8.GetString(payload.Span) : "";
        return words[0] switch
        {
            "set" => Written(words[1], ExpiryChange.Clear),
            "ttl" => Written(words[2], ExpiryChange.Set) with
            {
                TimeToLive = TimeSpan.FromMilliseconds(long.Parse(words[1], null)),
            },
            "ban" => Written(old, ExpiryChange.Set) with { TimeToLive = TimeSpan.FromMilliseconds(100 * old.Length) },
            "left" => new ChangeResult
            {
                Outcome = Encoding.UTF8.GetBytes($"{(long?)current.TimeToLive?.TotalMilliseconds}"),
            },
            "version" => Written($"{current.Version}", ExpiryChange.Keep),
            "append" => Written(old + words[1], ExpiryChange.Keep),
            "add" => Written(old + words[1], ExpiryChange.Keep) with { Outcome = default },
            "replace" => current.Payload is null ? default : Written(words[1], ExpiryChange.Keep),
            "big" => Written(new string('x', int.Parse(words[1], null)), ExpiryChange.Keep) with { Outcome = default },
            "delete" => new ChangeResult
            {
                Writes = current.Payload is not null,
                Outcome = Encoding.UTF8.GetBytes(current.Payload is null ? "0" : "1"),
            },
            "get" => new ChangeResult { Outcome = Encoding.UTF8.GetBytes(old) },
            _ => throw new InvalidOperationException("unknown change"),
        };
    }

    public bool TakesSpace(ReadOnlySpan<byte> change) => !change.SequenceEqual("delete"u8);

    public bool IsMarked(ReadOnlySpan<byte> key, ReadOnlySpan<byte> payload) => payload.SequenceEqual("marked"u8);

    private static ChangeResult Written(string text, ExpiryChange expiry) => new()
    {
        Writes = true,
        Payload = Encoding.UTF8.GetBytes(text),
        Expiry = expiry,
        Outcome = Encoding.UTF8.GetBytes(text),
    };
}

/// <summary>A scan that remembers its result.</summary>
internal sealed class TestScan(string prefix, string from, int countMax)
    : ScanRequest(Encoding.UTF8.GetBytes(prefix), Encoding.UTF8.GetBytes(from), countMax)
{
    public string[]? Keys { get; private set; }

    public string? Next { get; private set; }

    public RegisterFailure? Failure { get; private set; }

    public bool HasEnded => Keys is not null || Failure is not null;

    public override void Done(IReadOnlyList<ReadOnlyMemory<byte>> keys, ReadOnlyMemory<byte>? next)
    {
        Assert.False(HasEnded);
        Keys = [.. keys.Select(static key => Encoding.UTF8.GetString(key.Span))];
        Next = next is { } key ? Encoding.UTF8.GetString(key.Span) : null;
    }

    public override void Fail(RegisterFailure failure)
    {
        Assert.False(HasEnded);
        Failure = failure;
    }
}
