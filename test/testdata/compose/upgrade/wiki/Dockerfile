FROM shoal-test/busybox:1
ARG TITLE=front
RUN mkdir -p /front /admin/cgi-bin && echo $TITLE >/front/index.html && echo admin >/admin/index.html \
  && printf '#!/bin/sh\nsleep 60\n' >/admin/cgi-bin/slow && busybox chmod +x /admin/cgi-bin/slow
CMD ["sh", "-c", "busybox httpd -p 81 -h /admin; exec busybox httpd -f -p 80 -h /front"]
