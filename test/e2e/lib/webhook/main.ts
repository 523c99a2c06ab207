// A webhook on the address of its argument. It prints its port, and then each body on one line.
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

const server = createServer((request, response) => {
  void text(request).then((body) => {
    console.log(body);
    return response.end();
  });
});
server.listen(0, process.argv[2], () => console.log(server.address().port));
