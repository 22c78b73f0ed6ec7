using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Synod.Api.S3.Protocol;
using Synod.Api.S3.Signatures;

namespace Synod.Api.S3.Bodies;

/// <summary>
/// Decodes <c>aws-chunked</c>: pieces with a length and a signature each, an empty piece, and a trailer.
/// </summary>
internal sealed class StreamedPayload(S3Call call, SignatureChain? signatures) : IDisposable
{
    private const int LineBytesMax = 256;
    private const int TrailerLinesMax = 8;

    private readonly byte[] _line = new byte[LineBytesMax];
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private string _signature = "";
    private ulong _left;

    public async ValueTask<int> ReadAsync(Memory<byte> buffer)
    {
        if (_left == 0 && !await TryBeginPieceAsync())
        {
            return 0;
        }
        buffer = buffer[..(int)Math.Min(_left, (ulong)buffer.Length)];
        var count = await call.ReadBodyAsync(buffer);
        if (signatures is not null)
        {
            _hash.AppendData(buffer.Span[..count]);
        }
        _left -= (ulong)count;
        if (_left == 0)
        {
            signatures?.VerifyPiece(_hash.GetHashAndReset(), _signature);
            return await ReadLineAsync() is "" ? count : throw S3Exception.IncompleteBody();
        }
        return count;
    }

    /// <summary>Reads the end, and returns the value of one header in the trailer.</summary>
    public async Task<string?> FinishAsync(string? header)
    {
        if (_left > 0 || await TryBeginPieceAsync())
        {
            throw S3Exception.IncompleteBody();
        }
        signatures?.VerifyPiece(_hash.GetHashAndReset(), _signature);
        var trailer = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        for (var lines = 0; lines < TrailerLinesMax; lines++)
        {
            var (name, text) = RequestTarget.Split(await ReadLineAsync(), ':');
            trailer[name] = text.Trim();
        }
        if (trailer.Keys.Any(name => Checksum.IsHeader(name)
            && !name.Equals(header, StringComparison.OrdinalIgnoreCase)))
        {
            throw S3Exception.Request("The trailer has a checksum that x-amz-trailer has not announced.");
        }
        if (header is null || !trailer.TryGetValue(header, out var value))
        {
            return null;
        }
        signatures?.VerifyTrailer($"{header}:{value}\n", trailer.GetValueOrDefault("x-amz-trailer-signature", ""));
        return value;
    }

    public void Dispose() => _hash.Dispose();

    private async ValueTask<bool> TryBeginPieceAsync()
    {
        var (length, extension) = RequestTarget.Split(await ReadLineAsync(), ';');
        _signature = RequestTarget.Split(extension, '=').After;
        return ulong.TryParse(length, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out _left)
            ? _left > 0
            : throw S3Exception.IncompleteBody();
    }

    /// <summary>Returns an empty line at the end of the body.</summary>
    private async ValueTask<string> ReadLineAsync()
    {
        for (var length = 0; length < LineBytesMax; length++)
        {
            if (await call.ReadBodyAsync(_line.AsMemory(length, 1)) == 0 || _line[length] == '\n')
            {
                return Encoding.ASCII.GetString(_line, 0, length).TrimEnd('\r');
            }
        }
        throw S3Exception.IncompleteBody();
    }
}
