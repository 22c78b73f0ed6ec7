using Synod.Api.Etcd.Hosting;
using Synod.Protocol.Etcd.Http2;

namespace Synod.Api.Etcd.Direct;

/// <summary>
/// The decoded headers of the latest request on a connection. The client's header table contains fields of requests
/// that Kestrel never sees, so Kestrel gets every field as a literal.
/// </summary>
internal sealed class RequestHead : IHeaderSink
{
    /// <summary>
    /// The most bytes of a header block, encoded or decoded; one byte can refer to a field of 4 KiB. A longer block
    /// closes the connection (RFC 9113, §10.5.1). Between <see cref="FieldRules.BytesMax"/> and this, only
    /// its call fails.
    /// </summary>
    public const int BytesMax = 128 * 1024;

    /// <summary>Kestrel decides about a request with longer headers.</summary>
    private const int PlainBytesMax = 4 * 1024;

    private readonly HpackDecoder _decoder = new();
    private readonly PooledBuffer _block = new();

    /// <summary>The last encoded block, if the same bytes would have the same fields again; otherwise empty.</summary>
    private readonly PooledBuffer _repeatable = new();

    private Values _values;
    private bool _isUnusual;
    private FieldRules _rules;

    private enum Known
    {
        Method,
        Path,
        Scheme,
        Authority,
        ContentType,
        Timeout,
        HasLeader,
        Token,
        Count,
    }

    /// <summary>All fields as a header block that needs no table.</summary>
    public ReadOnlySpan<byte> Block => _block.Written;

    public ref readonly FieldRules Rules => ref _rules;

    /// <summary>Whether the decoded fields are short. A few bytes of the client can produce long ones.</summary>
    public bool IsShort => _block.Length <= PlainBytesMax;

    /// <summary>Whether this is a gRPC request with short, valid headers that have only one meaning.</summary>
    public bool IsPlainGrpc => !_isUnusual && !_rules.IsMalformed && IsShort
        && ValueOf(Known.Scheme) is var scheme && (scheme.SequenceEqual("http"u8) || scheme.SequenceEqual("https"u8))
        && ValueOf(Known.Method).SequenceEqual("POST"u8)
        && ValueOf(Known.ContentType) is var type
        && (type.SequenceEqual("application/grpc"u8) || type.SequenceEqual("application/grpc+proto"u8));

    public ReadOnlySpan<byte> Path => ValueOf(Known.Path);

    public bool HasTimeout => Has(Known.Timeout);

    public ReadOnlySpan<byte> Timeout => ValueOf(Known.Timeout);

    /// <summary>Whether the request has the metadata of <see cref="LeaderRequirement"/>, with any value.</summary>
    public bool MayRequireLeader => Has(Known.HasLeader);

    /// <summary>The value of <c>token</c> or <c>authorization</c>; empty if there is none.</summary>
    public ReadOnlySpan<byte> Token => ValueOf(Known.Token);

    /// <summary>Decodes the next header block of the connection.</summary>
    /// <exception cref="Http2ProtocolException">The block is malformed or too long.</exception>
    public void Decode(ReadOnlySpan<byte> block)
    {
        if (!block.IsEmpty && block.SequenceEqual(_repeatable.Written))
        {
            return;
        }
        _repeatable.Clear();
        _block.Clear();
        (_values, _isUnusual, _rules) = (default, false, default);
        var sink = this;
        try
        {
            var hasChangedTable = _decoder.Decode(block, ref sink);
            _repeatable.Append(hasChangedTable ? [] : block);
        }
        catch (Http2ProtocolException e) when (e.Code == Http2Error.Protocol)
        {
            throw new Http2ProtocolException(e.Message, Http2Error.Compression);
        }
    }

    /// <summary>Returns the memory of the fields to the pool.</summary>
    public void Release()
    {
        _block.Return();
        _repeatable.Return();
    }

    /// <inheritdoc/>
    public void Field(scoped ReadOnlySpan<byte> name, scoped ReadOnlySpan<byte> value)
    {
        HpackLiteral.Write(_block, name, value);
        CheckLength(_block.Length);
        var isPrintable = !value.ContainsAnyExceptInRange((byte)' ', (byte)'~');
        _rules.Add(name, value, isPrintable);
        _isUnusual |= !isPrintable;
        if (KnownOf(name) is { } field)
        {
            _isUnusual |= Has(field);
            _values[(int)field] = (_block.Length - value.Length, value.Length);
        }
        else
        {
            _isUnusual |= name.StartsWith((byte)':')
                || (name.SequenceEqual("grpc-encoding"u8) && !value.SequenceEqual("identity"u8));
        }
    }

    /// <exception cref="Http2ProtocolException">The headers are longer than <see cref="BytesMax"/>.</exception>
    public static void CheckLength(int bytes)
    {
        if (bytes > BytesMax)
        {
            throw new Http2ProtocolException($"headers of more than {BytesMax} bytes", Http2Error.EnhanceYourCalm);
        }
    }

    private static Known? KnownOf(ReadOnlySpan<byte> name) =>
        name.SequenceEqual(":method"u8) ? Known.Method
        : name.SequenceEqual(":path"u8) ? Known.Path
        : name.SequenceEqual(":scheme"u8) ? Known.Scheme
        : name.SequenceEqual(":authority"u8) ? Known.Authority
        : name.SequenceEqual("content-type"u8) ? Known.ContentType
        : name.SequenceEqual("grpc-timeout"u8) ? Known.Timeout
        : name.SequenceEqual("hasleader"u8) ? Known.HasLeader
        : name.SequenceEqual("token"u8) || name.SequenceEqual("authorization"u8) ? Known.Token
        : null;

    // A value follows its name, so it never starts at 0.
    private bool Has(Known field) => _values[(int)field].Start > 0;

    private ReadOnlySpan<byte> ValueOf(Known field) =>
        _block.Written.Slice(_values[(int)field].Start, _values[(int)field].Length);

    [System.Runtime.CompilerServices.InlineArray((int)Known.Count)]
    private struct Values
    {
        private (int Start, int Length) _first;
    }
}
