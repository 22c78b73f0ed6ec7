using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Net.Http.Headers;
using Synod.Api.S3.Bodies;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Forms;

/// <summary>The body of a form: short fields, and then the file. As in S3, later fields are ignored.</summary>
internal sealed class FormBody : ContentSource
{
    private const int FieldsMax = 100;
    private const int FieldBytesMax = 20 << 10;
    private const int BoundaryCharactersMax = 70;
    private const int BufferBytes = 32 << 10;
    private const string FileName = "${filename}";

    private readonly MultipartReader _reader;
    private Stream _file = Stream.Null;

    public FormBody(S3Call call)
    {
        if (call.Header("content-type")?.StartsWith("multipart/form-data", StringComparison.OrdinalIgnoreCase) != true)
        {
            const string Condition = "A POST to a bucket needs the type multipart/form-data.";
            throw new S3Exception(412, "PreconditionFailed", $"{Condition} Set it as the enctype of the form.")
            {
                Details = [new("Condition", Condition)],
            };
        }
        Length = call.Http.Request.ContentLength
            ?? throw new S3Exception(411, "MissingContentLength", "The request does not state its length.");
        _reader = MediaTypeHeaderValue.TryParse(call.Header("content-type"), out var type)
            && HeaderUtilities.RemoveQuotes(type.Boundary) is { Length: > 0 and <= BoundaryCharactersMax } boundary
            ? new MultipartReader(boundary.ToString(), new BodyStream(call), BufferBytes) { BodyLengthLimit = null }
            : throw Malformed("Its type has no boundary.");
    }

    /// <summary>By their names in small letters.</summary>
    public Dictionary<string, string> Fields { get; } = [];

    public static bool IsIn(S3Call call) =>
        call is { Method: "POST", Target: { Bucket: not "", Key: "", Subresource: null } };

    /// <summary>Reads up to the content of the file.</summary>
    public async Task ReadFieldsAsync()
    {
        var buffer = new byte[FieldBytesMax];
        for (var (count, left) = (0, FieldBytesMax); count <= FieldsMax && left > 0; count++)
        {
            var section = await NextSectionAsync() ?? throw S3Exception.Argument("The form has no field file.");
            var (name, path) = NamesOf(section);
            if (name == "file")
            {
                _file = section.Body;
                Expand(path[(path.AsSpan().LastIndexOfAny('/', '\\') + 1)..], left);
                return;
            }
            var length = await ReadAsync(section.Body, buffer.AsMemory(0, left), left);
            left -= length + name.Length;
            if (left > 0 && !name.StartsWith("x-ignore-", StringComparison.Ordinal)
                && !(Utf8.IsValid(buffer.AsSpan(0, length)) && !buffer.AsSpan(0, length).Contains((byte)0)
                    && Fields.TryAdd(name, Encoding.UTF8.GetString(buffer, 0, length))))
            {
                throw Malformed("A field is repeated, or is not text in UTF-8.");
            }
        }
        throw TooLong();
    }

    /// <summary>The reader also ends a file that contains the boundary, so a field or the end must follow.</summary>
    public override async Task FinishAsync()
    {
        if (await NextSectionAsync() is { } next && NamesOf(next).Field == "file")
        {
            throw S3Exception.Argument("A form can have only one file.");
        }
    }

    protected override ValueTask<int> ReadAsync(Memory<byte> buffer) => ReadAsync(_file, buffer, 1);

    private static async ValueTask<int> ReadAsync(Stream field, Memory<byte> buffer, int bytesMin)
    {
        try
        {
            return await field.ReadAtLeastAsync(buffer, bytesMin, throwOnEndOfStream: false);
        }
        catch (InvalidDataException e)
        {
            throw Malformed(e.Message);
        }
    }

    private static (string Field, string File) NamesOf(MultipartSection section) =>
        section.GetContentDispositionHeader() is { } disposition
            ? (HeaderUtilities.RemoveQuotes(disposition.Name).ToString().ToLowerInvariant(),
                HeaderUtilities.RemoveQuotes(disposition.FileName).ToString())
            : throw Malformed("A field has no name.");

    private static S3Exception TooLong() => new(
        400, "MaxPostPreDataLengthExceededError",
        $"At most {FieldsMax} fields with {FieldBytesMax} bytes can precede the field file.");

    private static S3Exception Malformed(string why) =>
        new(400, "MalformedPOSTRequest", $"The form is not valid multipart/form-data. {why}");

    /// <summary>Puts the name of the file into the fields, which may grow by the given bytes.</summary>
    private void Expand(string file, int bytesLeft)
    {
        var count = Fields.Values.Sum(static value => value.AsSpan().Count(FileName));
        // A browser uses the encoding of its page, and the reader replaces what is not UTF-8.
        if (count > 0 && file.AsSpan().ContainsAny('\uFFFD', '\0'))
        {
            throw S3Exception.Argument("The name of the file is not UTF-8. Give the form accept-charset=utf-8.");
        }
        if (count * (Encoding.UTF8.GetByteCount(file) - FileName.Length) > bytesLeft)
        {
            throw TooLong();
        }
        foreach (var (name, value) in Fields.ToList())
        {
            Fields[name] = value.Replace(FileName, file, StringComparison.Ordinal);
        }
    }

    private async Task<MultipartSection?> NextSectionAsync()
    {
        try
        {
            return await _reader.ReadNextSectionAsync();
        }
        catch (InvalidDataException e)
        {
            throw Malformed(e.Message);
        }
    }

    /// <summary>Reads through the call, which ends a stalled upload.</summary>
    private sealed class BodyStream(S3Call call) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => false;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            call.ReadBodyAsync(buffer);

        public override Task<int> ReadAsync(
            byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
            call.ReadBodyAsync(buffer.AsMemory(offset, count)).AsTask();

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override void Flush() => throw new NotSupportedException();
    }
}
