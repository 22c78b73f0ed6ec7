using System.IO.Compression;
using System.Text;
using Synod.Api.Redis.Protocol;
using Synod.Server.CommandLine;
using Synod.Server.Registers;

namespace Synod.Server.Tests;

public sealed class RegisterImportTests
{
    private const string Set = "*3\r\n$3\r\nSET\r\n$1\r\na\r\n$3\r\nb c\r\n";
    private const string Export = "*2\r\n$4\r\nECHO\r\n$21\r\nsynod register export\r\n" + Set + Set
        + "*2\r\n$4\r\nECHO\r\n$28\r\nend of synod register export";

    [Theory]
    [InlineData(Set)]
    [InlineData("\r\n" + Set + "\n\n")]
    [InlineData("\uFEFF" + Set)]
    [InlineData("*3\n$3\nSET\n$1\na\n$3\nb c")]
    [InlineData("SET a \"b c\"")]
    [InlineData("\uFEFF# Settings\r\n\r\n  SET\ta  'b c' \r\n\r\n")]
    public void Files_as_people_save_them_have_the_same_command(string text)
    {
        var file = new CommandFile(FileOf(text));
        Assert.Equal(["SET", "a", "b c"], file.Read()!.Value.Words.Select(Encoding.UTF8.GetString));
        Assert.Null(file.Read());
    }

    [Theory]
    [InlineData("", "the file is empty")]
    [InlineData("\n# Nothing yet\n", "the file is empty")]
    [InlineData("SET a b\n\nSET a \"b\n", "line 3: a quote is not closed")]
    [InlineData("SET a b\rSET c d\r", "line 1: the line contains a carriage return")]
    [InlineData("# Note\rSET a b\nSET c d", "line 1: the line contains a carriage return")]
    [InlineData("SET\u00A0a b", "line 1: the name of the command has a space")]
    [InlineData("S\0E\0T\0", "line 1: the line has a zero byte, so the file is not text in UTF-8")]
    [InlineData("SET a b\nmulti\nINCR a\n", "line 2: the file ends before the EXEC")]
    [InlineData("REDIS0011\u00FA\tredis-ver", "line 1: the name of the command has a space or a special character")]
    [InlineData(Set + "*3\r\n$3\r\nSE", "line 8: the file ends inside this command")]
    [InlineData(Set + "*2\r\n$3\r\nDEL\r\n$1\r\nab\r\n", "line 12: the value does not have the 1 bytes")]
    [InlineData("*2\r\n$3\r\nDEL\r\nab\r\n", "line 4: $ and a length")]
    public void A_file_that_cannot_be_read_is_refused_with_its_cause(string text, string cause)
    {
        var refusal = Assert.Throws<UserErrorException>(() => RegisterImport.Check(FileOf(text)));
        Assert.StartsWith(cause, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_compressed_file_is_refused_with_the_remedy()
    {
        using var file = new MemoryStream();
        using (var gzip = new GZipStream(file, CompressionMode.Compress, leaveOpen: true))
        {
            gzip.Write("REDIS0011"u8);
        }
        file.Position = 0;
        var refusal = Assert.Throws<UserErrorException>(() => RegisterImport.Check(file));
        Assert.Contains("Unpack a packed file", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void An_export_that_is_cut_at_any_byte_is_refused()
    {
        Assert.Equal(2, RegisterImport.Check(FileOf(Export)));
        for (var length = 0; length < Export.Length; length++)
        {
            Assert.Throws<UserErrorException>(() => RegisterImport.Check(FileOf(Export[..length])));
        }
    }

    private static MemoryStream FileOf(string text) => new(Encoding.UTF8.GetBytes(text));
}
