using Synod.Server.CommandLine;

namespace Synod.Server.Tests;

/// <summary>Two spaces in a line stand for a variable that is not set.</summary>
public sealed class EmptyWordTests
{
    [Theory]
    [InlineData("del --prefix  --in-parts", "--all for all keys")]
    [InlineData("del key --all", "either a key, or --all")]
    [InlineData("backup  --force", "<file> is empty")]
    [InlineData("user add bob --prefix= --read-only", "--prefix is empty")]
    [InlineData("objects --storage  import Data.fs", "--storage is empty")]
    [InlineData("rows export rows.jsonl --only=", "--only is empty")]
    [InlineData("dev --data-dir  --fresh", "--data-dir is empty")]
    [InlineData("init --data-dir= --name x", "the directory's name is empty")]
    public async Task An_empty_word_is_refused(string line, string reason)
    {
        using var text = new StringWriter();
        Assert.Equal(2, await SynodCommandLine.RunAsync(line.Split(' '), text, text));
        Assert.Contains(reason, text.ToString(), StringComparison.Ordinal);
    }

    /// <summary>Without quotes, an empty variable leaves no word.</summary>
    [Theory]
    [InlineData("user add bob --prefix data/ --bucket --read-only", "--bucket has no value")]
    [InlineData("setup install n1 --restore --dry-run", "--restore has no value")]
    [InlineData("serve --data-dir --insecure", "--data-dir has no value")]
    [InlineData("objects import Data.fs --blob-dir --storage", "--blob-dir has no value")]
    [InlineData("objects --storage --endpoints import Data.fs", "--storage has no value")]
    [InlineData("restore monday.backup --config-file ", "--config-file is empty")]
    [InlineData("init --name n1 --initial-cluster=", "--initial-cluster is empty")]
    public void A_missing_value_is_refused(string line, string reason)
    {
        var parsed = SynodCommandLine.BuildRoot().Parse(EmptyWords.Separate(line.Split(' ')));
        Assert.StartsWith(reason, EmptyWords.Describe(parsed), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("put key ")]
    [InlineData("get --prefix ")]
    [InlineData("watch --prefix ")]
    [InlineData("register cas key  ")]
    [InlineData("register scan ")]
    [InlineData("rows find a/b --prefix=")]
    [InlineData("lock job -- echo ")]
    [InlineData("lock job -- echo --no-wait")]
    [InlineData("serve --initial-cluster ")]
    public void A_value_or_the_prefix_of_a_read_may_be_empty(string line)
    {
        var parsed = SynodCommandLine.BuildRoot().Parse(EmptyWords.Separate(line.Split(' ')));
        Assert.Empty(parsed.Errors);
        Assert.Null(EmptyWords.Describe(parsed));
    }

    [Fact]
    public void A_word_that_only_ends_with_an_equals_sign_stays_whole()
    {
        string[] words = ["put", "a=", "--Zm9v8A=", "--user=ann:YQ==", "--", "--text="];
        Assert.Equal(words, EmptyWords.Separate(words));
    }
}
