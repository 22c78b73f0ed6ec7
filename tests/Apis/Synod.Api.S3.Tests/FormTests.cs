using Synod.Api.S3.Forms;
using Synod.Api.S3.Protocol;

namespace Synod.Api.S3.Tests;

public sealed class FormTests(RunningStore store) : IClassFixture<RunningStore>
{
    private const string Type = "multipart/form-data; boundary=cut";

    [Theory]
    [InlineData("Content-Type: application/x-www-form-urlencoded")]
    [InlineData("Content-Type: text/plain")]
    [InlineData("Accept: */*")]
    public async Task A_form_of_another_type_is_told_the_right_one(string header)
    {
        var answer = await store.SendAsync($"POST /{await store.NewBucketAsync()}", "key=k&file=a.txt", header);
        Assert.Equal("412 PreconditionFailed", answer.Outcome);
        Assert.Contains("multipart/form-data", answer.Element("Message"));
    }

    [Claim("32")]
    [Fact]
    public async Task The_name_of_the_file_is_put_into_every_field()
    {
        var bucket = await store.NewBucketAsync();
        var form = Form(
            "a.txt", "x", ("key", "up/${filename}"), ("x-amz-meta-name", "${filename}"),
            ("Content-Disposition", "attachment; filename=${filename}"));
        Assert.Equal("204", (await store.SendAsync($"POST /{bucket}", form, $"Content-Type: {Type}")).Outcome);
        var stored = await store.SendAsync($"GET /{bucket}/up/a.txt");
        Assert.Equal(
            ("a.txt", "attachment; filename=a.txt"),
            (stored.Header("x-amz-meta-name"), stored.Header("content-disposition")));
    }

    [Claim("32")]
    [Theory]
    [InlineData("200", "200", "")]
    [InlineData("201", "201", "k")]
    [InlineData("204", "204", "")]
    [InlineData("404", "204", "")]
    public async Task A_form_chooses_the_status_of_its_answer(string asked, string status, string describedKey)
    {
        var bucket = await store.NewBucketAsync();
        var form = Form("a.txt", "x", ("key", "k"), ("success_action_status", asked));
        var answer = await store.SendAsync($"POST /{bucket}", form, $"Content-Type: {Type}");
        Assert.Equal((status, describedKey), (answer.Outcome, answer.Element("Key")));
        Assert.Equal("x", await store.ReadAsync($"/{bucket}/k"));
    }

    [Fact]
    public async Task The_limit_of_the_fields_includes_the_name_of_the_file()
    {
        using var call = Calls.Of("POST", "/bucket");
        using var body = new MemoryStream(System.Text.Encoding.ASCII.GetBytes(
            Form(new string('n', 15_000), "x", ("key", string.Concat(Enumerable.Repeat("${filename}", 1800))))));
        (call.Http.Request.Body, call.Http.Request.ContentLength) = (body, body.Length);
        call.Http.Request.ContentType = Type;
        var before = GC.GetAllocatedBytesForCurrentThread();
        var upload = FormUpload.RunAsync(call, null!);
        Assert.True(upload.IsCompleted);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
        Assert.Equal("MaxPostPreDataLengthExceededError", (await Assert.ThrowsAsync<S3Exception>(() => upload)).Code);
    }

    [Theory]
    [InlineData(1, "second")]
    [InlineData(1, "\r\nsecond")]
    [InlineData(500, "second")]
    [InlineData(0, "Content-Disposition: form-data; name=file; filename=b\r\n\r\nsecond")]
    public async Task Content_after_the_first_boundary_is_not_dropped_silently(int following, string rest)
    {
        var bucket = await store.NewBucketAsync();
        var form = Form("a", $"first\r\n--cut{new string('x', following)}\r\n{rest}", ("key", "k"));
        Assert.StartsWith("400 ", (await store.SendAsync($"POST /{bucket}", form, $"Content-Type: {Type}")).Outcome);
        Assert.Equal("404 NoSuchKey", await store.ReadAsync($"/{bucket}/k"));
    }

    private static string Form(string file, string content, params (string Name, string Value)[] fields) =>
        string.Concat(fields.Select(static field => Part($"name=\"{field.Name}\"", field.Value)))
        + Part($"name=\"file\"; filename=\"{file}\"", content) + "--cut--\r\n";

    private static string Part(string names, string content) =>
        $"--cut\r\nContent-Disposition: form-data; {names}\r\n\r\n{content}\r\n";
}
