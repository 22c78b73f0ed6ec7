using System.Buffers;

namespace Synod.Api.Etcd.Gateway;

/// <summary>
/// Finds the end of a JSON value that arrives in pieces, and reads each byte only once. The JSON reader would start
/// again with every piece, which takes minutes for a value of a few megabytes in small pieces.
/// </summary>
internal struct JsonValueScanner
{
    private static readonly SearchValues<byte> s_outside = SearchValues.Create("{}[]\""u8);
    private static readonly SearchValues<byte> s_inString = SearchValues.Create("\\\""u8);

    private long _seen;
    private long _parseAgainAt;
    private int _depth;
    private bool _isInString;
    private bool _isEscaped;

    /// <summary>Whether to parse the value now: it is complete, or twice as long as at the last attempt.</summary>
    /// <param name="buffer">All received bytes of the value.</param>
    public bool ShouldParse(in ReadOnlySequence<byte> buffer)
    {
        var isWhole = false;
        foreach (var piece in buffer.Slice(_seen))
        {
            isWhole |= Scan(piece.Span);
        }
        _seen = buffer.Length;
        if (!isWhole && _seen < _parseAgainAt)
        {
            return false;
        }
        _parseAgainAt = 2 * _seen; // Invalid JSON is detected before its end, which may never arrive.
        return true;
    }

    private bool Scan(ReadOnlySpan<byte> piece)
    {
        var isWhole = false;
        while (!piece.IsEmpty)
        {
            if (_isEscaped)
            {
                _isEscaped = false;
                piece = piece[1..];
                continue;
            }
            var at = piece.IndexOfAny(_isInString ? s_inString : s_outside);
            if (at < 0)
            {
                break;
            }
            switch (piece[at])
            {
                case (byte)'\\': _isEscaped = true; break;
                case (byte)'"': _isInString = !_isInString; break;
                case (byte)'{' or (byte)'[': _depth++; break;
                default: isWhole |= --_depth == 0; break;
            }
            piece = piece[(at + 1)..];
        }
        return isWhole;
    }
}
